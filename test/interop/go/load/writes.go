// SPDX-License-Identifier: Apache-2.0

package main

import (
	"slices"

	clientv3 "go.etcd.io/etcd/client/v3"
)

var writes = []workload{
	{"put-first-minute", "the first 30,000 puts after the data set is stored; 64 callers", 64, overwrites},
	{"put", "a put to a random key; 64 callers", 64, overwrites},
	{"put-new-keys", "a put of a new key; 512 callers", 512, inserts},
	{"put-one-caller", "a put; 1 caller that rotates over the members", 1, overwrites},
	{"put-leader", "a put; 1 caller at the leader", 1, overwritesAt(true)},
	{"put-follower", "a put; 1 caller at a follower", 1, overwritesAt(false)},
	{"put-1mb", "a put of a 1 MB value; 4 callers", 4, largePuts},
	{"mixed", "nine linearizable gets to one put; 64 callers", 64, mixed},
	{"txn-update", "a get, then a put if the key is unchanged; 64 callers", 64, updates},
	{"txn-batch", "a transaction of 100 puts; 16 callers", 16, batches},
	{"put-index-flush", "a put to a random key, in a round of as many puts as there are keys; 64 callers", 64, overwrites},
	{"delete-prefix", "a delete of 50,000 keys; 1 caller", 1, prefixDeletes},
	{"count-new", "a count of 10,000 of 20,000 keys that were just written; 4 callers", 4, newCounts},
}

// How many of a round's writes are read back.
const readBackMax = 20

// Measures puts, and verifies that each has its own revision, at which its value is stored.
func puts(operations int, keys prefix, indexOf func(int) int, valueOf func(int) string) round {
	before := revision()
	revisions := make([]int64, operations)
	operate := func(client *clientv3.Client, number int) {
		index := indexOf(number)
		revisions[number] = must(client.Put(ctx, keys.key(index), valueOf(index))).Header.Revision
	}
	end := func() {
		for number := 0; number < operations; number += 1 + operations/readBackMax {
			index, at := indexOf(number), revisions[number]
			pair := only(clients[0].Get(ctx, keys.key(index), clientv3.WithRev(at)))
			keys.verify(pair, index, valueOf(index))
			expect(pair.ModRevision == at, "a put at revision %d is stored at %d", at, pair.ModRevision)
		}
		slices.Sort(revisions)
		for at, found := range revisions {
			expect(found == before+1+int64(at), "no put has revision %d", before+1+int64(at))
		}
	}
	return round{operate: operate, end: end}
}

// The data set keeps its values, so that reads can verify them at any time.
func firstValue(index int) string { return value(index, 0) }

func overwrites(operations int) round {
	return puts(operations, dataSet, randomBelow(*keyCount), firstValue)
}

func overwritesAt(isLeader bool) func(int) round {
	return func(operations int) round {
		member, all := memberThat(isLeader), overwrites(operations)
		return round{operate: func(_ *clientv3.Client, number int) { all.operate(member, number) }, end: all.end}
	}
}

func inserts(operations int) round {
	return puts(operations, newPrefix("new"), randomBelow(100_000_000), firstValue)
}

func largePuts(operations int) round {
	large := func(index int) string { return valueOfSize(index, 0, largeValueBytes) }
	return puts(operations, newPrefix("large"), randomBelow(largeKeys), large)
}

func mixed(operations int) round {
	reading, writing := gets()(operations), overwrites((operations+9)/10)
	operate := func(client *clientv3.Client, number int) {
		if number%10 == 0 {
			writing.operate(client, number/10)
		} else {
			reading.operate(client, number)
		}
	}
	return round{operate: operate, end: writing.end}
}

func expectRevisions(count int) func() {
	before := revision()
	return func() {
		made := int(revision() - before)
		expect(made == count, "expected %d new revisions, got %d", count, made)
	}
}

// The update of Kubernetes: on a conflict the transaction returns the current pair.
func updates(operations int) round {
	choose := randomBelow(*keyCount)
	operate := func(client *clientv3.Client, number int) {
		index := choose(number)
		key := dataSet.key(index)
		for pair := only(client.Get(ctx, key)); ; {
			dataSet.verify(pair, index, firstValue(index))
			unchanged := clientv3.Compare(clientv3.ModRevision(key), "=", pair.ModRevision)
			put := clientv3.OpPut(key, firstValue(index))
			response := must(client.Txn(ctx).If(unchanged).Then(put).Else(clientv3.OpGet(key)).Commit())
			if response.Succeeded {
				return
			}
			newer := response.Responses[0].GetResponseRange().Kvs[0]
			expect(newer.ModRevision > pair.ModRevision, "a true comparison of %s failed", key)
			pair = newer
		}
	}
	return round{operate: operate, end: expectRevisions(operations)}
}

func batches(operations int) round {
	const size = 100
	keys, verifyRevisions := newPrefix("batch"), expectRevisions(operations)
	operate := func(client *clientv3.Client, number int) {
		must(client.Txn(ctx).Then(keys.put(number*size, (number+1)*size, 0)...).Commit())
	}
	end := func() {
		verifyRevisions()
		keys.verifyList(keys.list(clients[0], 0, operations*size, clientv3.WithLimit(size)), 0, size, value)
	}
	return round{operate: operate, end: end}
}

func prefixDeletes(operations int) round {
	count := *keyCount / 2
	prefixes := make([]prefix, operations)
	for at := range prefixes {
		prefixes[at] = newPrefix("deleted")
		prefixes[at].store(count, 0)
	}
	operate := func(client *clientv3.Client, number int) {
		deleted := must(client.Delete(ctx, string(prefixes[number]), clientv3.WithPrefix())).Deleted
		expect(int(deleted) == count, "expected %d deleted keys, got %d", count, deleted)
		// The work of all members counts, not only that of the one that responds.
		for _, member := range members() {
			left := must(member.Get(ctx, prefixes[number].key(count-1))).Count
			expect(left == 0, "a deleted key is still there")
		}
	}
	return round{operate: operate}
}

// Reads changes that etcdx has not yet flushed to its key index.
func newCounts(int) round {
	keys, length := newPrefix("counted"), *keyCount/10
	keys.store(2*length, 0)
	choose := randomBelow(length)
	return round{operate: func(client *clientv3.Client, number int) {
		first := choose(number)
		keys.list(client, first, first+length, clientv3.WithCountOnly())
	}}
}
