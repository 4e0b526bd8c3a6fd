// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The load of a Kubernetes control plane; bench/method.md describes it.
const (
	podsPerNode = 10
	// Requests per second and 1,000 nodes.
	heartbeatRate, podRate, eventRate, getRate = 100, 40, 40, 50
	heartbeatBytes, eventBytes                 = 500, 700
	podBytesMin, podBytesMax                   = 4000, 10_000
	eventTTL                                   = 40
	pageKeys                                   = 500
	countPeriod, compactionPeriod              = 10 * time.Second, 30 * time.Second
	// Of a whole list, a count, a compaction or the grant of a lease.
	longTimeout = time.Minute
	// A value begins with the time at which it was sent, in so many digits.
	stampDigits = 19

	nodeEvents prefix = "/registry/events/"
)

var epoch = time.Now()

// Keys that are updated in turn, each by a compare-and-swap.
type objects struct {
	prefix
	revisions []atomic.Int64
	bytes     func(index int) int
}

type controlPlane struct {
	heartbeats, pods      objects
	writes, reads, events series
	renewals              series
	eventLease, revision  atomic.Int64
	// Of watches, and of the requests that belong to no series.
	failures atomic.Int64
}

func stamped(index, size int) string {
	return fmt.Sprintf("%0*d", stampDigits, time.Since(epoch)) + valueOfSize(index, 0, size-stampDigits)
}

func clientFor(number int) *clientv3.Client { return clients[number%len(clients)] }

func (o *objects) create() {
	const batch = 20
	concurrently(loaders, 0, (len(o.revisions)+batch-1)/batch, func(client *clientv3.Client, number int) {
		first, end := number*batch, min((number+1)*batch, len(o.revisions))
		var puts []clientv3.Op
		for index := first; index < end; index++ {
			puts = append(puts, clientv3.OpPut(o.key(index), stamped(index, o.bytes(index))))
		}
		revision := must(client.Txn(ctx).Then(puts...).Commit()).Header.Revision
		for index := first; index < end; index++ {
			o.revisions[index].Store(revision)
		}
	})
}

// A request that timed out may have been applied. The next one then learns the key's revision.
func (c *controlPlane) update(o *objects) func(context.Context, int) error {
	return func(limited context.Context, number int) error {
		// A large prime, so that neighbours in time are not neighbours in the store.
		index := number * 104_729 % len(o.revisions)
		key := o.key(index)
		response, err := clientFor(number).Txn(limited).
			If(clientv3.Compare(clientv3.ModRevision(key), "=", o.revisions[index].Load())).
			Then(clientv3.OpPut(key, stamped(index, o.bytes(index)))).
			Else(clientv3.OpGet(key)).Commit()
		if err != nil {
			return err
		}
		if !response.Succeeded {
			o.revisions[index].Store(response.Responses[0].GetResponseRange().Kvs[0].ModRevision)
			return fmt.Errorf("%s has changed", key)
		}
		o.revisions[index].Store(response.Header.Revision)
		c.revision.Store(response.Header.Revision)
		return nil
	}
}

func (c *controlPlane) addEvent(limited context.Context, number int) error {
	lease := clientv3.WithLease(clientv3.LeaseID(c.eventLease.Load()))
	_, err := clientFor(number).Put(limited, nodeEvents.key(number), stamped(number, eventBytes), lease)
	return err
}

func (c *controlPlane) get(limited context.Context, number int) error {
	index := hash(number, 1) % len(c.pods.revisions)
	acknowledged := c.pods.revisions[index].Load()
	response, err := clientFor(number).Get(limited, c.pods.key(index))
	expect(err != nil || response.Kvs[0].ModRevision >= acknowledged, "a stale read of %s", c.pods.key(index))
	return err
}

func (c *controlPlane) watch(client *clientv3.Client, watched prefix) {
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithProgressNotify()}
	// A watch ends if a compaction overtakes it. The next one begins at the current revision.
	for ; ; time.Sleep(requestInterval) {
		for response := range client.Watch(ctx, string(watched), options...) {
			for _, event := range response.Events {
				sent := must(strconv.ParseInt(string(event.Kv.Value[:stampDigits]), 10, 64))
				c.events.record(epoch.Add(time.Duration(sent)), nil)
			}
		}
		c.failures.Add(1)
	}
}

// An overloaded server fails requests. That is a result, so only a wrong response ends the program.
func (c *controlPlane) attempt(number int, request func(context.Context, int) error) {
	limited, cancel := context.WithTimeout(ctx, longTimeout)
	defer cancel()
	if request(limited, number) != nil {
		c.failures.Add(1)
	}
}

func (c *controlPlane) list(limited context.Context, number int) error {
	found := 0
	from, end := string(c.pods.prefix), clientv3.WithRange(clientv3.GetPrefixRangeEnd(string(c.pods.prefix)))
	for revision, more := int64(0), true; more; {
		page, err := clientFor(number).Get(limited, from, end, clientv3.WithLimit(pageKeys), clientv3.WithRev(revision))
		if err != nil {
			return err
		}
		if revision == 0 {
			revision = page.Header.Revision
		}
		found, more, from = found+len(page.Kvs), page.More, string(page.Kvs[len(page.Kvs)-1].Key)+"\x00"
	}
	expect(found == len(c.pods.revisions), "a list has %d pods", found)
	return nil
}

func (c *controlPlane) count(limited context.Context, number int) error {
	response, err := clientFor(number).Get(limited, string(c.pods.prefix), clientv3.WithPrefix(), clientv3.WithCountOnly())
	if err == nil {
		expect(int(response.Count) == len(c.pods.revisions), "a count of %d pods", response.Count)
	}
	return err
}

func (c *controlPlane) newEventLease(limited context.Context, number int) error {
	lease, err := clientFor(number).Grant(limited, eventTTL)
	if err == nil {
		c.eventLease.Store(int64(lease.ID))
	}
	return err
}

// The first time is after half of the period.
func (c *controlPlane) every(period time.Duration, request func(context.Context, int) error) {
	time.Sleep(period / 2)
	for number, ticks := 0, time.Tick(period); ; number++ {
		c.attempt(number, request)
		<-ticks
	}
}

// Returns random intervals, as between independent callers. They are scaled in blocks to the exact
// mean, since clusters that got different numbers of requests would differ in CPU time by chance.
func randomIntervals(mean float64) func() time.Duration {
	var block [100]float64
	left, sum := 0, 0.0
	return func() time.Duration {
		if left == 0 {
			left, sum = len(block), 0
			for at := range block {
				block[at] = rand.ExpFloat64()
				sum += block[at]
			}
		}
		left--
		return time.Duration(block[left] / sum * float64(len(block)) * mean)
	}
}

func (c *controlPlane) create(nodes int) {
	c.heartbeats = objects{"/registry/leases/", make([]atomic.Int64, nodes), func(int) int { return heartbeatBytes }}
	c.pods = objects{"/registry/pods/", make([]atomic.Int64, nodes*podsPerNode), func(index int) int {
		return podBytesMin + hash(index, -1)%(podBytesMax-podBytesMin)
	}}
	c.heartbeats.create()
	c.pods.create()
}

func (c *controlPlane) start(nodes int) {
	must(0, c.newEventLease(ctx, 0))
	for _, client := range clients {
		// After a linearizable read, the member has applied all of the above.
		c.revision.Store(must(client.Get(ctx, "\x00")).Header.Revision)
		go c.watch(client, c.heartbeats.prefix)
		go c.watch(client, c.pods.prefix)
	}
	run := func(rate int, into *series, request func(context.Context, int) error) {
		mean := float64(time.Second) * 1000 / float64(rate*nodes)
		go openLoop(ctx, randomIntervals(mean), into, request)
	}
	run(heartbeatRate, &c.writes, c.update(&c.heartbeats))
	run(podRate, &c.writes, c.update(&c.pods))
	run(eventRate, &c.writes, c.addEvent)
	run(getRate, &c.reads, c.get)
	go c.every(countPeriod, c.count)
	go c.every(compactionPeriod, c.newEventLease)
	// As kube-apiserver does, it compacts to the revision that it saw the time before.
	compacted := c.revision.Load()
	go c.every(compactionPeriod, func(limited context.Context, number int) error {
		_, err := clientFor(number).Compact(limited, compacted)
		compacted = c.revision.Load()
		return err
	})
}

// The latencies since the last call, in nanoseconds.
func (c *controlPlane) take() map[string]any {
	writes, reads, events, renewals := c.writes.reset(), c.reads.reset(), c.events.reset(), c.renewals.reset()
	return map[string]any{
		"writes":   append([]time.Duration{}, writes.latencies...),
		"reads":    append([]time.Duration{}, reads.latencies...),
		"events":   append([]time.Duration{}, events.latencies...),
		"renewals": append([]time.Duration{}, renewals.latencies...),
		"failures": writes.failures + reads.failures + renewals.failures + int(c.failures.Swap(0)),
	}
}

// Prints "ready" when the keys exist. Then it answers each line of input with a line of JSON: "start"
// starts the load, "list" lists the pods at the next member, and "take" returns the latencies. "renew" adds
// renewals to the load, and "call N" measures one caller at that member.
func steady(nodes int) {
	for url := range strings.SplitSeq(*endpoints, ",") {
		clients = append(clients, connect(url))
	}
	plane, lists, output := &controlPlane{}, 0, json.NewEncoder(os.Stdout)
	plane.create(nodes)
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		switch order, member, _ := strings.Cut(lines.Text(), " "); order {
		case "start":
			plane.start(nodes)
			must(0, output.Encode("started"))
		case "list":
			lists++
			start := time.Now()
			plane.attempt(lists, plane.list)
			must(0, output.Encode(time.Since(start)))
		case "renew":
			plane.startRenewals()
			must(0, output.Encode("started"))
		case "call":
			must(0, output.Encode(oneCaller(member)))
		case "take":
			must(0, output.Encode(plane.take()))
		default:
			fail("no order %q", lines.Text())
		}
	}
}
