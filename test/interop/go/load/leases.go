// SPDX-License-Identifier: Apache-2.0

package main

import (
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	ttlSeconds  = 600
	lockCallers = 20
)

var leases = []workload{
	{"lease", "a grant, a put with the lease and a revoke; 32 callers", 32, leaseCycles},
	{"lease-renew", "a renewal on a new stream; 32 callers", 32, renewals},
	{"lock", "a lock and an unlock of one mutex; 20 callers", lockCallers, locks},
}

func leaseCycles(operations int) round {
	keys, verifyRevisions := newPrefix("leased"), expectRevisions(2*operations)
	operate := func(client *clientv3.Client, number int) {
		lease := must(client.Grant(ctx, ttlSeconds)).ID
		must(client.Put(ctx, keys.key(number), firstValue(number), clientv3.WithLease(lease)))
		must(client.Revoke(ctx, lease))
	}
	end := func() {
		verifyRevisions()
		expect(keys.count() == 0, "keys have outlived their leases")
	}
	return round{operate: operate, end: end}
}

func renewals(int) round {
	granted := make([]clientv3.LeaseID, 100)
	concurrently(loaders, 0, len(granted), func(client *clientv3.Client, at int) {
		granted[at] = must(client.Grant(ctx, ttlSeconds)).ID
	})
	operate := func(client *clientv3.Client, number int) {
		lease := granted[number%len(granted)]
		response := must(client.KeepAliveOnce(ctx, lease))
		expect(response.ID == lease && response.TTL == ttlSeconds, "a renewal has TTL %d", response.TTL)
	}
	end := func() {
		concurrently(loaders, 0, len(granted), func(client *clientv3.Client, at int) {
			must(client.Revoke(ctx, granted[at]))
		})
	}
	return round{operate: operate, end: end}
}

func locks(int) round {
	name := newPrefix("lock")
	sessions := make(chan *concurrency.Session, lockCallers)
	for at := range lockCallers {
		sessions <- must(concurrency.NewSession(clients[at%clientCount], concurrency.WithTTL(ttlSeconds)))
	}
	var lastHolder atomic.Int64
	operate := func(*clientv3.Client, int) {
		session := <-sessions
		mutex := concurrency.NewMutex(session, string(name))
		must(0, mutex.Lock(ctx))
		// The holder's key must be the oldest one, and newer than that of the previous holder.
		oldest := only(session.Client().Get(ctx, string(name), clientv3.WithFirstCreate()...))
		expect(string(oldest.Key) == mutex.Key(), "two callers hold the lock")
		expect(lastHolder.Swap(oldest.CreateRevision) < oldest.CreateRevision, "a caller skipped the queue")
		must(0, mutex.Unlock(ctx))
		sessions <- session
	}
	end := func() {
		expect(name.count() == 0, "the lock is still held")
		for range lockCallers {
			must(0, (<-sessions).Close())
		}
	}
	return round{operate: operate, end: end}
}
