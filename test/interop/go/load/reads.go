// SPDX-License-Identifier: Apache-2.0

package main

import (
	"strings"
	"sync"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var reads = []workload{
	{"get", "a linearizable get; 64 callers", 64, gets()},
	{"get-one-caller", "a linearizable get; 1 caller", 1, gets()},
	{"get-serializable", "a serializable get; 64 callers", 64, gets(clientv3.WithSerializable())},
	{"get-1mb", "a get of a 1 MB value; 16 callers", 16, largeGets},
	{"list-100", "a list of 100 keys; 16 callers", 16, lists(1000, value)},
	{"list-10000", "a list of 10,000 keys; 4 callers", 4, lists(10, value)},
	{"list-keys-only", "the same without values", 4, lists(10, noValue, clientv3.WithKeysOnly())},
	{"list-old-revision", "10,000 keys, each overwritten twice since; 4 callers", 4, oldLists},
	{"list-pages", "10,000 keys in pages of 500, with a put to one of them after each page; 4 callers", 4, pagedLists},
	{"list-cold", "all keys in ten ranges, with a tenth of the store file evicted from the page cache; 1 caller", 1, coldLists},
	{"last-key", "the last of 10,000 keys (descending, limit 1); 4 callers", 4, lastKeys},
	{"count", "a count of 10,000 keys; 4 callers", 4, counts},
}

func noValue(int, int) string { return "" }

func gets(options ...clientv3.OpOption) func(int) round {
	return func(int) round {
		choose := randomBelow(*keyCount)
		return round{operate: func(client *clientv3.Client, number int) {
			index := choose(number)
			dataSet.verify(only(client.Get(ctx, dataSet.key(index), options...)), index, value(index, 0))
		}}
	}
}

const largeKeys = 8

var largeValues = sync.OnceValue(func() prefix {
	keys := newPrefix("large")
	for index := range largeKeys {
		must(clients[0].Put(ctx, keys.key(index), valueOfSize(index, 0, largeValueBytes)))
	}
	return keys
})

func largeGets(int) round {
	keys := largeValues()
	return round{operate: func(client *clientv3.Client, number int) {
		index := number % largeKeys
		keys.verify(only(client.Get(ctx, keys.key(index))), index, valueOfSize(index, 0, largeValueBytes))
	}}
}

// Operates on random ranges, each of which holds one part in so many of the data set.
func overRanges(parts int, operate func(client *clientv3.Client, first, end int)) round {
	length := max(1, *keyCount/parts)
	choose := randomBelow(*keyCount - length + 1)
	return round{operate: func(client *clientv3.Client, number int) {
		first := choose(number)
		operate(client, first, first+length)
	}}
}

func (p prefix) list(client *clientv3.Client, first, end int, options ...clientv3.OpOption) *clientv3.GetResponse {
	all := append([]clientv3.OpOption{clientv3.WithRange(p.key(end))}, options...)
	response := must(client.Get(ctx, p.key(first), all...))
	expect(int(response.Count) == end-first, "expected a count of %d, got %d", end-first, response.Count)
	return response
}

func (p prefix) verifyList(response *clientv3.GetResponse, first, end int, wanted func(int, int) string) {
	expect(len(response.Kvs) == end-first, "expected %d keys, got %d", end-first, len(response.Kvs))
	for at, pair := range response.Kvs {
		p.verify(pair, first+at, wanted(first+at, 0))
	}
}

func lists(parts int, wanted func(int, int) string, options ...clientv3.OpOption) func(int) round {
	return func(int) round {
		return overRanges(parts, func(client *clientv3.Client, first, end int) {
			dataSet.verifyList(dataSet.list(client, first, end, options...), first, end, wanted)
		})
	}
}

var overwritten = sync.OnceValues(func() (prefix, int64) {
	keys := newPrefix("overwritten")
	keys.store(*keyCount/10, 0)
	old := revision()
	keys.store(*keyCount/10, 1)
	keys.store(*keyCount/10, 2)
	return keys, old
})

func oldLists(int) round {
	keys, old := overwritten()
	return round{operate: func(client *clientv3.Client, _ int) {
		end := *keyCount / 10
		keys.verifyList(keys.list(client, 0, end, clientv3.WithRev(old)), 0, end, value)
	}}
}

// Reads all pages at the revision of the first, as Kubernetes does. The puts make that a past revision.
func pagedLists(int) round {
	const pageKeys = 500
	return overRanges(10, func(client *clientv3.Client, first, end int) {
		for at := int64(0); first < end; first += pageKeys {
			page := dataSet.list(client, first, end, clientv3.WithLimit(pageKeys), clientv3.WithRev(at))
			dataSet.verifyList(page, first, min(end, first+pageKeys), value)
			expect(page.More == (first+pageKeys < end), "a page has the wrong value of more")
			if at == 0 {
				at = page.Header.Revision
			}
			changed := first + hash(first, end)%(end-first)
			must(client.Put(ctx, dataSet.key(changed), firstValue(changed)))
		}
	})
}

// Only the first operation of a round finds pages missing.
func coldLists(int) round {
	if err := evictTenthOfStore(strings.Split(*pids, ",")[0]); err != nil {
		return round{skipped: err.Error()}
	}
	length, member := *keyCount/10, members()[0]
	return round{operate: func(*clientv3.Client, int) {
		for first := 0; first < *keyCount; first += length {
			dataSet.verifyList(dataSet.list(member, first, first+length), first, first+length, value)
		}
	}}
}

func lastKeys(int) round {
	descending := clientv3.WithSort(clientv3.SortByKey, clientv3.SortDescend)
	return overRanges(10, func(client *clientv3.Client, first, end int) {
		dataSet.verifyList(dataSet.list(client, first, end, descending, clientv3.WithLimit(1)), end-1, end, value)
	})
}

func counts(int) round {
	return overRanges(10, func(client *clientv3.Client, first, end int) {
		dataSet.verifyList(dataSet.list(client, first, end, clientv3.WithCountOnly()), 0, 0, value)
	})
}
