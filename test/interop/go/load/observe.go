// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The load of each client; bench/method.md describes it.
const (
	requestInterval = 200 * time.Millisecond
	leasesPerClient = 5
	observedTTL     = 8
	observedKeys    = 100
	observedBytes   = 1024
	warmCallers     = 4

	observed prefix = "/observed/"
)

// A client that writes, reads, watches and renews leases, and records what it sees.
type observer struct {
	client                *clientv3.Client
	writes, reads, events series
	leases                []*heldLease
}

type heldLease struct {
	id clientv3.LeaseID
	// The client was told that the lease has expired, or got no response for a TTL.
	isAbandoned atomic.Bool
}

// What a group of clients saw. A gap is the longest of any one client.
type view struct {
	WriteGapMillis float64 `json:"writeGapMillis"`
	ReadGapMillis  float64 `json:"readGapMillis"`
	WatchGapMillis float64 `json:"watchGapMillis"`
	P99Millis      float64 `json:"p99Millis"`
	FailedPercent  float64 `json:"failedPercent"`
	LeasesLost     int     `json:"leasesLost"`
	Leases         int     `json:"leases"`
}

// Opens its watch and its renewal stream at the first URL, and then uses all of them. Otherwise
// chance would decide whether a stream is at the faulty member.
func (o *observer) start(first string, urls []string) {
	o.client = connect(first)
	created := make(chan struct{})
	go o.watch(sync.OnceFunc(func() { close(created) }))
	<-created
	o.warmUp()
	for range leasesPerClient {
		o.holdLease()
		// Spreads the renewals over their period, which is a third of the TTL.
		time.Sleep(observedTTL * time.Second / 3 / leasesPerClient)
	}
	o.client.SetEndpoints(urls...)
	interval := func() time.Duration { return requestInterval }
	go openLoop(ctx, interval, &o.writes, o.put)
	go openLoop(ctx, interval, &o.reads, o.get)
}

// Node optimizes only code that has run often, as it has on a member in production.
// A request may fail in an election, which the trial then notices by itself.
func (o *observer) warmUp() {
	var callers sync.WaitGroup
	for first := range warmCallers {
		callers.Go(func() {
			for number := first; number < *warmPuts; number += warmCallers {
				limited, cancel := context.WithTimeout(ctx, 2*requestTimeout)
				_, _ = o.put(limited, number), o.get(limited, number)
				cancel()
			}
		})
	}
	callers.Wait()
}

func (o *observer) put(limited context.Context, number int) error {
	_, err := o.client.Put(limited, observed.key(number%observedKeys), valueOfSize(number, 0, observedBytes))
	return err
}

func (o *observer) get(limited context.Context, number int) error {
	_, err := o.client.Get(limited, observed.key(number%observedKeys))
	return err
}

// Like kube-apiserver, it requires a leader, and resumes after the last event if the watch ends.
func (o *observer) watch(onCreated func()) {
	var next int64
	for ; ; time.Sleep(requestInterval) {
		watching, cancel := context.WithCancel(clientv3.WithRequireLeader(ctx))
		options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithRev(next), clientv3.WithCreatedNotify()}
		for response := range o.client.Watch(watching, string(observed), options...) {
			onCreated()
			next = max(next, response.CompactRevision)
			for _, event := range response.Events {
				expect(event.Kv.ModRevision >= next, "revision %d came twice or out of order", event.Kv.ModRevision)
				next = event.Kv.ModRevision + 1
				o.events.record(time.Now(), nil)
			}
		}
		cancel()
	}
}

func (o *observer) holdLease() {
	lease := &heldLease{id: must(o.client.Grant(ctx, observedTTL)).ID}
	responses := must(o.client.KeepAlive(ctx, lease.id))
	o.leases = append(o.leases, lease)
	go func() {
		for range responses {
		}
		lease.isAbandoned.Store(true)
	}()
}

func viewOf(group []*observer) (seen view) {
	var latencies []time.Duration
	failures := 0
	for _, each := range group {
		writes, reads := each.writes.outcomes(), each.reads.outcomes()
		seen.WriteGapMillis = max(seen.WriteGapMillis, writes.longestGap.Seconds()*1e3)
		seen.ReadGapMillis = max(seen.ReadGapMillis, reads.longestGap.Seconds()*1e3)
		seen.WatchGapMillis = max(seen.WatchGapMillis, each.events.outcomes().longestGap.Seconds()*1e3)
		latencies = slices.Concat(latencies, writes.latencies, reads.latencies)
		failures += writes.failures + reads.failures
		for _, lease := range each.leases {
			seen.Leases++
			if lease.isAbandoned.Load() {
				seen.LeasesLost++
			}
		}
	}
	seen.P99Millis = percentileMillis(latencies, 99)
	seen.FailedPercent = 100 * float64(failures) / float64(max(1, failures+len(latencies)))
	return seen
}

// The highest term of the members that respond, which they do without a quorum.
func highestTerm(group []*observer) uint64 {
	limited, cancel := context.WithTimeout(ctx, 3*requestTimeout)
	defer cancel()
	var term uint64
	for _, each := range group {
		if status, err := each.client.Status(limited, each.client.Endpoints()[0]); err == nil {
			term = max(term, status.RaftTerm)
		}
	}
	expect(term > 0, "no healthy member reports its status")
	return term
}

// Runs one client for each healthy member, and as many with all endpoints as there are members.
// Prints "ready", measures from the first line of input to the second, and prints the result.
func observe(healthy []string) {
	all := strings.Split(*endpoints, ",")
	var starting sync.WaitGroup
	start := func(first string, urls ...string) *observer {
		each := &observer{}
		starting.Go(func() { each.start(first, urls) })
		return each
	}
	var ofHealthy, ofAll, ofFaulty []*observer
	if *faulty != "" {
		ofFaulty = append(ofFaulty, start(*faulty, *faulty))
	}
	for _, url := range healthy {
		ofHealthy = append(ofHealthy, start(url, url))
	}
	for _, url := range all {
		ofAll = append(ofAll, start(url, all...))
	}
	starting.Wait()
	fmt.Println("ready")

	lines := bufio.NewScanner(os.Stdin)
	expect(lines.Scan(), "the input has ended")
	term := highestTerm(ofHealthy)
	for _, each := range slices.Concat(ofHealthy, ofAll, ofFaulty) {
		each.writes.reset()
		each.reads.reset()
		each.events.reset()
	}
	fmt.Println("measuring")
	expect(lines.Scan(), "the input has ended")
	report := map[string]any{"healthy": viewOf(ofHealthy), "all": viewOf(ofAll)}
	if len(ofFaulty) > 0 {
		report["faulty"] = viewOf(ofFaulty)
	}
	report["elections"] = highestTerm(ofHealthy) - term
	must(0, json.NewEncoder(os.Stdout).Encode(report))
}
