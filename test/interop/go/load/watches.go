// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc/metadata"
)

var watches = []workload{
	{"watch-resume", "a watch of one key catches up on the whole history; 50 callers", 50, resumes(1)},
	{"watch-resume-range", "the same for 1,000 keys; 10 callers", 10, resumes(1000)},
	{"watch-fanout", "a put, until 500 watchers have its event; 4 callers", 4, fanOut},
}

// The client opens one stream for each distinct set of metadata.
func streamContext(stream int) (context.Context, context.CancelFunc) {
	return context.WithCancel(metadata.AppendToOutgoingContext(ctx, "stream", strconv.Itoa(stream)))
}

// Receives so many events, and verifies that their revisions ascend.
func receive(watch clientv3.WatchChan, count int, each func(event *clientv3.Event)) {
	for last := int64(0); count > 0; {
		response, isOpen := <-watch
		expect(isOpen && response.Err() == nil, "a watch was canceled: %v", response.Err())
		for _, event := range response.Events {
			expect(event.Kv.ModRevision >= last, "revision %d follows %d", event.Kv.ModRevision, last)
			last = event.Kv.ModRevision
			each(event)
		}
		count -= len(response.Events)
	}
	expect(count == 0, "a watch has %d events too many", -count)
}

// Watches from revision 1. The last event is the newest revision, so that no server can stop early.
func resumes(length int) func(int) round {
	return func(operations int) round {
		length := min(length, *keyCount)
		choose := randomBelow(*keyCount - length + 1)
		events := make([]int, operations)
		concurrently(loaders, 0, operations, func(client *clientv3.Client, number int) {
			must(client.Put(ctx, dataSet.key(choose(number)), firstValue(choose(number))))
		})
		concurrently(loaders, 0, operations, func(client *clientv3.Client, number int) {
			for _, pair := range dataSet.list(client, choose(number), choose(number)+length).Kvs {
				events[number] += int(pair.Version)
			}
		})
		return round{operate: func(client *clientv3.Client, number int) {
			first := choose(number)
			options := []clientv3.OpOption{clientv3.WithRev(1)}
			if length > 1 {
				options = append(options, clientv3.WithRange(dataSet.key(first+length)))
			}
			stream, cancel := streamContext(number)
			defer cancel()
			versions := make([]int64, length)
			receive(client.Watch(stream, dataSet.key(first), options...), events[number], func(event *clientv3.Event) {
				index := must(strconv.Atoi(string(event.Kv.Key[len(dataSet):][:8])))
				dataSet.verify(event.Kv, index, firstValue(index))
				versions[index-first]++
				expect(event.Kv.Version == versions[index-first], "a watch skipped or repeated a version")
			})
		}}
	}
}

func fanOut(operations int) round {
	const watchers, streams = 500, 48
	keys := newPrefix("watched")
	received := make([]atomic.Int32, operations)
	complete := make([]chan struct{}, operations)
	for number := range complete {
		complete[number] = make(chan struct{})
	}
	var group sync.WaitGroup
	cancels := make([]context.CancelFunc, watchers)
	for watcher := range watchers {
		var stream context.Context
		stream, cancels[watcher] = streamContext(watcher % streams)
		watch := clients[watcher%clientCount].Watch(stream, string(keys), clientv3.WithPrefix(), clientv3.WithCreatedNotify())
		expect((<-watch).Created, "a watch was not created")
		group.Go(func() {
			receive(watch, operations, func(event *clientv3.Event) {
				number := must(strconv.Atoi(string(event.Kv.Key[len(keys):][:8])))
				keys.verify(event.Kv, number, firstValue(number))
				if received[number].Add(1) == watchers {
					close(complete[number])
				}
			})
		})
	}
	operate := func(client *clientv3.Client, number int) {
		must(client.Put(ctx, keys.key(number), firstValue(number)))
		<-complete[number]
	}
	end := func() {
		group.Wait()
		for _, cancel := range cancels {
			cancel()
		}
	}
	return round{operate: operate, end: end}
}
