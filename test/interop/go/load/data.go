// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"math/rand/v2"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	largeValueBytes = 1_000_000
	putsPerTxn      = 100
	loaders         = 8
)

// A key prefix. Keys and values below it are functions of an index, so every response can be
// verified. Keys sort by index.
type prefix string

const dataSet prefix = "/registry/objects/"

var (
	// 40 % have 64 bytes, 35 % 256 bytes, 20 % 1 KiB and 5 % 4 KiB.
	valueSizes = [20]int{
		64, 64, 64, 64, 64, 64, 64, 64, 256, 256, 256, 256, 256, 256, 256, 1024, 1024, 1024, 1024, 4096,
	}
	keyPadding = strings.Repeat("name-", 10)
	// Values are slices of these incompressible bytes.
	noise = func() string {
		bytes := make([]byte, 2*largeValueBytes)
		must(rand.NewChaCha8([32]byte{}).Read(bytes))
		return string(bytes)
	}()
	prefixCount, draws int
)

func hash(number, salt int) int {
	return int(rand.NewPCG(uint64(number), uint64(salt)+*seed<<32).Uint64() >> 1)
}

// Returns a function that maps an operation's number to a random index below the limit.
func randomBelow(limit int) func(number int) int {
	draws++
	salt := draws
	return func(number int) int { return hash(number, salt) % limit }
}

func newPrefix(name string) prefix {
	prefixCount++
	return prefix(fmt.Sprintf("/registry/%s-%d/", name, prefixCount))
}

// Keys have about 30 to 80 bytes.
func (p prefix) key(index int) string {
	return fmt.Sprintf("%s%08d/%s", p, index, keyPadding[:hash(index, 0)%len(keyPadding)])
}

func valueOfSize(index, generation, size int) string {
	start := hash(index, -generation) % largeValueBytes
	return noise[start : start+size]
}

func value(index, generation int) string {
	return valueOfSize(index, generation, valueSizes[hash(index, -1)%len(valueSizes)])
}

func (p prefix) put(first, end, generation int) []clientv3.Op {
	puts := make([]clientv3.Op, 0, end-first)
	for index := first; index < end; index++ {
		puts = append(puts, clientv3.OpPut(p.key(index), value(index, generation)))
	}
	return puts
}

// Writes the first keys, and returns when every member has applied them.
func (p prefix) store(count, generation int) {
	concurrently(loaders, 0, (count+putsPerTxn-1)/putsPerTxn, func(client *clientv3.Client, at int) {
		puts := p.put(at*putsPerTxn, min(count, (at+1)*putsPerTxn), generation)
		must(client.Txn(ctx).Then(puts...).Commit())
	})
	for _, member := range members() {
		must(member.Get(ctx, string(p)))
	}
}

func (p prefix) verify(pair *mvccpb.KeyValue, index int, wanted string) {
	if !p.isKey(pair.Key, index) || string(pair.Value) != wanted {
		fail("expected %s with %d bytes, got %s with %d bytes or another value",
			p.key(index), len(wanted), pair.Key, len(pair.Value))
	}
}

// Compares without formatting the key, which would take longer than the server needs for a row.
func (p prefix) isKey(key []byte, index int) bool {
	padding := keyPadding[:hash(index, 0)%len(keyPadding)]
	if len(key) != len(p)+9+len(padding) {
		return false
	}
	number := 0
	for _, digit := range key[len(p) : len(p)+8] {
		number = number*10 + int(digit-'0')
	}
	return number == index && string(key[:len(p)]) == string(p) && string(key[len(p)+9:]) == padding
}

func only(response *clientv3.GetResponse, err error) *mvccpb.KeyValue {
	pairs := must(response, err).Kvs
	expect(len(pairs) == 1, "expected one key, got %d", len(pairs))
	return pairs[0]
}

func (p prefix) count() int {
	return int(must(clients[0].Get(ctx, string(p), clientv3.WithPrefix(), clientv3.WithCountOnly())).Count)
}

func revision() int64 {
	return must(clients[0].Get(ctx, "/")).Header.Revision
}

var memberClients []*clientv3.Client

// A client for each member alone.
func members() []*clientv3.Client {
	if memberClients == nil {
		for url := range strings.SplitSeq(*endpoints, ",") {
			memberClients = append(memberClients, connect(url))
		}
	}
	return memberClients
}

func memberThat(isLeader bool) *clientv3.Client {
	for _, member := range members() {
		status := must(member.Status(ctx, member.Endpoints()[0]))
		if (status.Leader == status.Header.MemberId) == isLeader {
			return member
		}
	}
	fail("the cluster has no such member")
	return nil
}
