// SPDX-License-Identifier: Apache-2.0

// The load generator of `npm run bench`: etcd's Go client against one cluster. It stores the data
// set and prints "ready". Then it reads one order per line, runs one round of that workload and
// prints the result as a line of JSON. A wrong response or an error makes it exit with code 1.
// With -observe it is the fixed-rate load of the fault comparison instead (observe.go), with
// -nodes that of a control plane (steady.go), with -large that of a large store (large.go), and with
// -failover that of one change of leader (failover.go). With -drive it runs single requests (driver.go),
// and with -relay it delays the connections between members (distant.go).
package main

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	list      = flag.Bool("list", false, "print the workloads as JSON")
	endpoints = flag.String("endpoints", "", "URLs of the members, separated by commas")
	pids      = flag.String("pids", "", "their process IDs, separated by commas")
	keyCount  = flag.Int("keys", 100_000, "size of the data set")
	seed      = flag.Uint64("seed", 1, "seed of the choice of keys")
	caFile    = flag.String("cacert", "", "CA of the members; with it TLS is used")
	certFile  = flag.String("cert", "", "certificate of the client")
	keyFile   = flag.String("key", "", "its key")
	healthy   = flag.String("observe", "", "run the load of the fault comparison; URLs of the healthy members")
	faulty    = flag.String("faulty", "", "with -observe: one more client has only this URL")
	warmPuts  = flag.Int("warm", 0, "with -observe: the puts and gets of each client before the measurement")
	drives    = flag.Bool("drive", false, "run the requests of the standard input")
	isLarge   = flag.Bool("large", false, "run the orders of the standard input on a large store")
	nodeCount = flag.Int("nodes", 0, "run the load of a control plane with so many nodes")
	login     = flag.String("user", "", "name:password")

	relayTrip  = flag.Duration("relay", 0, "run relays with this round trip")
	isFailover = flag.Bool("failover", false, "run the load of one change of leader")
	reconnects = flag.Bool("reconnect", false, "with -failover: also open watches that require a leader")
)

const (
	// Each has a connection to every member. Concurrent callers share them.
	clientCount = 6
	// Ends a round whose responses or events never arrive.
	roundTimeout = 3 * time.Minute
	// Longer than either server waits before it commits its store under load.
	commitPause = 110 * time.Millisecond
)

var (
	ctx     = context.Background()
	clients []*clientv3.Client
)

type workload struct {
	Name string `json:"name"`
	// Describes one operation and its callers.
	Text    string `json:"text"`
	Callers int    `json:"callers"`
	// Prepares a round of so many operations. It is not measured.
	begin func(operations int) round
}

type round struct {
	// Runs and verifies one operation. Its number is unique within the round.
	operate func(client *clientv3.Client, number int)
	// Verifies the final state, and releases what the round holds. Optional.
	end func()
	// Why this machine cannot run the round. Optional.
	skipped string
}

// An order is a fixed amount of work, so that all clusters of a run hold the same data.
type order struct {
	Name       string `json:"name"`
	Operations int    `json:"operations"`
	// Replaces the workload's own number, unless it is 0.
	Callers  int  `json:"callers"`
	IsWarmUp bool `json:"isWarmUp"`
}

type result struct {
	Operations int     `json:"operations"`
	Seconds    float64 `json:"seconds"`
	P99Millis  float64 `json:"p99Millis"`
	MaxMillis  float64 `json:"maxMillis"`
	// Of all members, with the work that the operations have left in the background.
	CPUMicros float64 `json:"cpuMicros"`
	// Of the member whose main thread has used most.
	MainThreadMicros float64 `json:"mainThreadMicros"`
	// Why this machine cannot run the workload.
	Skipped string `json:"skipped,omitempty"`
}

func must[T any](value T, err error) T {
	expect(err == nil, "%v", err)
	return value
}

func expect(ok bool, format string, values ...any) {
	if !ok {
		fail(format, values...)
	}
}

func fail(format string, values ...any) {
	fmt.Fprintf(os.Stderr, format+"\n", values...)
	os.Exit(1)
}

func connect(urls ...string) *clientv3.Client {
	config := clientv3.Config{Endpoints: urls, DialTimeout: 10 * time.Second, Logger: zap.NewNop()}
	config.Username, config.Password, _ = strings.Cut(*login, ":")
	if *caFile != "" {
		files := transport.TLSInfo{TrustedCAFile: *caFile, CertFile: *certFile, KeyFile: *keyFile}
		config.TLS = must(files.ClientConfig())
	}
	return must(clientv3.New(config))
}

// Runs the operations numbered from first to before end, and returns their latencies.
func concurrently(callers, first, end int, operate func(*clientv3.Client, int)) []time.Duration {
	latencies := make([]time.Duration, end-first)
	var taken atomic.Int64
	var group sync.WaitGroup
	for caller := range callers {
		group.Go(func() {
			for at := int(taken.Add(1)) - 1; at < len(latencies); at = int(taken.Add(1)) - 1 {
				start := time.Now()
				operate(clientFor(caller), first+at)
				latencies[at] = time.Since(start)
			}
		})
	}
	group.Wait()
	return latencies
}

func measure(chosen workload, next order) result {
	watchdog := time.AfterFunc(roundTimeout, func() { fail("no result after %v", roundTimeout) })
	defer watchdog.Stop()
	current := chosen.begin(next.Operations)
	if current.skipped != "" {
		return result{Skipped: current.skipped}
	}
	before := revision()
	threads, cpu, start := mainThreadCPU(), serverCPU(), time.Now()
	latencies := concurrently(cmp.Or(next.Callers, chosen.Callers), 0, next.Operations, current.operate)
	seconds := time.Since(start).Seconds()
	// Otherwise a server would defer work into the next round, which is its competitor's.
	if !next.IsWarmUp {
		if revision() != before {
			time.Sleep(commitPause)
		}
		awaitQuiet()
	}
	cpu = serverCPU() - cpu
	for at, used := range mainThreadCPU() {
		threads[at] = used - threads[at]
	}
	if current.end != nil {
		current.end()
	}
	return result{
		Operations:       next.Operations,
		Seconds:          seconds,
		P99Millis:        percentileMillis(latencies, 99),
		MaxMillis:        percentileMillis(latencies, 100),
		CPUMicros:        cpu.Seconds() * 1e6,
		MainThreadMicros: slices.Max(threads).Seconds() * 1e6,
	}
}

func main() {
	flag.Parse()
	// Reads come first, so that they find the same history whichever workloads are selected.
	workloads := slices.Concat(reads, watches, writes, afterDeletes, leases)
	output := json.NewEncoder(os.Stdout)
	if *list {
		must(0, output.Encode(workloads))
		return
	}
	if *healthy != "" {
		observe(strings.Split(*healthy, ","))
		return
	}
	if *isFailover {
		failover()
		return
	}
	if *relayTrip > 0 {
		relays(*relayTrip)
		return
	}
	if *drives {
		drive()
		return
	}
	if *isLarge {
		large()
		return
	}
	if *nodeCount > 0 {
		steady(*nodeCount)
		return
	}
	for range clientCount {
		clients = append(clients, connect(strings.Split(*endpoints, ",")...))
	}
	dataSet.store(*keyCount, 0)
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var next order
		must(0, json.Unmarshal(lines.Bytes(), &next))
		at := slices.IndexFunc(workloads, func(each workload) bool { return each.Name == next.Name })
		expect(at >= 0, "no workload %q", next.Name)
		must(0, output.Encode(measure(workloads[at], next)))
	}
}
