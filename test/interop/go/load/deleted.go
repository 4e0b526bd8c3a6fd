// SPDX-License-Identifier: Apache-2.0

package main

import clientv3 "go.etcd.io/etcd/client/v3"

var afterDeletes = []workload{
	{"list-deleted", "a list of 10,000 keys that were just deleted; 4 callers", 4, deletedLists},
	{"list-after-delete", "a list with a limit of one, right after the delete of its 50,000 keys; 4 callers", 4, listsAfterDelete},
	{"queue", "a get and a delete of the first key after 10,000 deleted ones; 1 caller", 1, dequeues},
	{"lock-prefix", "a lock and an unlock in a prefix with 10,000 deleted keys; 1 caller", 1, lockedPrefixes},
}

// Returns a prefix with deleted keys and then so many others, and the index of the first of those.
func withDeleted(kept int) (prefix, int) {
	keys, deleted := newPrefix("emptied"), *keyCount/10
	keys.store(deleted+kept, 0)
	// A compaction makes etcdx write its key index, so the keys are in the file when they are deleted.
	must(clients[0].Compact(ctx, revision(), clientv3.WithCompactPhysical()))
	must(clients[0].Delete(ctx, keys.key(0), clientv3.WithRange(keys.key(deleted))))
	awaitQuiet()
	return keys, deleted
}

func deletedLists(int) round {
	keys, _ := withDeleted(0)
	return round{operate: func(client *clientv3.Client, _ int) {
		left := must(client.Get(ctx, string(keys), clientv3.WithPrefix())).Count
		expect(left == 0, "%d deleted keys are still there", left)
	}}
}

// The server has had no time for the work that the delete leaves in the background.
func listsAfterDelete(int) round {
	keys := newPrefix("emptied")
	keys.store(*keyCount/2, 0)
	must(clients[0].Compact(ctx, revision(), clientv3.WithCompactPhysical()))
	awaitQuiet()
	must(clients[0].Delete(ctx, string(keys), clientv3.WithPrefix()))
	return round{operate: func(client *clientv3.Client, _ int) {
		left := must(client.Get(ctx, string(keys), clientv3.WithPrefix(), clientv3.WithLimit(1))).Count
		expect(left == 0, "%d deleted keys are still there", left)
	}}
}

func dequeues(operations int) round {
	keys, first := withDeleted(operations)
	return round{operate: func(client *clientv3.Client, number int) {
		pair := only(client.Get(ctx, string(keys), clientv3.WithFirstKey()...))
		keys.verify(pair, first+number, firstValue(first+number))
		must(client.Delete(ctx, string(pair.Key)))
	}}
}

// A lock writes its key, and asks for the oldest key of the prefix in the same transaction.
func lockedPrefixes(int) round {
	keys, first := withDeleted(0)
	oldest := clientv3.OpGet(string(keys), clientv3.WithFirstCreate()...)
	return round{operate: func(client *clientv3.Client, number int) {
		key := keys.key(first + number)
		response := must(client.Txn(ctx).Then(clientv3.OpPut(key, ""), oldest).Commit())
		keys.verify(response.Responses[1].GetResponseRange().Kvs[0], first+number, "")
		must(client.Delete(ctx, key))
	}}
}
