// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

// The data of a large store, and the client that runs beside each step of bench/large.
const (
	// Keys are listed in groups, like namespaces: for each page, etcd counts the rest of the range.
	groupKeys     = 5000
	probeInterval = 100 * time.Millisecond
	probeKeys     = 100

	probed prefix = "/probed/"
)

var valueScale = flag.Int("value-scale", 1, "with -large: a factor for the values, up to 100; requests get as many times fewer keys")

// The mean is 3,000 bytes.
var largeSizes = [10]int{600, 600, 700, 900, 1500, 2500, 3500, 5000, 6700, 8000}

// One order of bench/large/client.ts, which describes them.
type largeOrder struct {
	Name  string `json:"name"`
	URL   string `json:"url"`
	Every int    `json:"every"`
	Puts  int    `json:"puts"`
}

func largeValue(index int) string {
	return valueOfSize(index, 0, *valueScale*largeSizes[hash(index, -1)%len(largeSizes)])
}

// A put that timed out is sent again: a server may be slow, but it must not lose a key.
func putPatiently(client *clientv3.Client, puts ...clientv3.Op) {
	for deadline := time.Now().Add(roundTimeout); ; time.Sleep(probeInterval) {
		_, err := client.Txn(ctx).Then(puts...).Commit()
		if err == nil {
			return
		}
		expect(time.Now().Before(deadline), "%v", err)
	}
}

func loadInRandomOrder() {
	order := rand.New(rand.NewPCG(*seed, 0)).Perm(*keyCount)
	batch := putsPerTxn / *valueScale
	concurrently(loaders, 0, (len(order)+batch-1)/batch, func(client *clientv3.Client, at int) {
		var puts []clientv3.Op
		for _, index := range order[at*batch : min(len(order), (at+1)*batch)] {
			puts = append(puts, clientv3.OpPut(dataSet.key(index), largeValue(index)))
		}
		putPatiently(client, puts...)
	})
}

// Compares every key and value of one group in so many. The reads are serializable, as a learner needs it.
func listGroups(every int) {
	size, limit := groupKeys / *valueScale, int64(pageKeys / *valueScale)
	groups := (*keyCount + size - 1) / size
	concurrently(2, 0, (groups+every-1)/every, func(client *clientv3.Client, number int) {
		index := number * every * size
		end := min(index+size, *keyCount)
		options := []clientv3.OpOption{clientv3.WithRange(dataSet.key(end)), clientv3.WithLimit(limit), clientv3.WithSerializable()}
		for from, more := dataSet.key(index), true; more; {
			page := must(client.Get(ctx, from, options...))
			for _, pair := range page.Kvs {
				dataSet.verify(pair, index, largeValue(index))
				from, index = string(pair.Key)+"\x00", index+1
			}
			more = page.More
		}
		expect(index == end, "the key %s is missing", dataSet.key(index))
	})
}

// Writes and reads at a fixed rate. The returned function ends that, and waits for the last responses.
func startProbe(client *clientv3.Client) func() any {
	var seen series
	seen.reset()
	running, stop := context.WithCancel(ctx)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		// The first request starts at once, so that a short step has one too.
		pause := -probeInterval
		interval := func() time.Duration {
			pause = min(pause+probeInterval, probeInterval)
			return pause
		}
		openLoop(running, interval, &seen, func(limited context.Context, number int) (err error) {
			if key := probed.key(number / 2 % probeKeys); number%2 == 0 {
				_, err = client.Put(limited, key, valueOfSize(number, 0, heartbeatBytes))
			} else {
				_, err = client.Get(limited, key)
			}
			return err
		})
	}()
	return func() any {
		stop()
		<-ended
		all := seen.outcomes()
		return map[string]any{"slowestMillis": percentileMillis(all.latencies, 100), "failures": all.failures}
	}
}

// Prints "ready", and answers each line of input with a line of JSON.
func large() {
	var endProbe func() any
	output := json.NewEncoder(os.Stdout)
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var next largeOrder
		must(0, json.Unmarshal(lines.Bytes(), &next))
		// A new connection, which has no backoff from a restart.
		client := connect(next.URL)
		clients = []*clientv3.Client{client}
		var answer any
		switch next.Name {
		case "load":
			loadInRandomOrder()
		case "write":
			concurrently(loaders, 0, next.Puts, func(client *clientv3.Client, number int) {
				putPatiently(client, clientv3.OpPut(probed.key(number%probeKeys), valueOfSize(number, 0, heartbeatBytes)))
			})
		case "count":
			count := must(client.Get(ctx, string(dataSet), clientv3.WithPrefix(), clientv3.WithCountOnly(), clientv3.WithSerializable())).Count
			expect(int(count) == *keyCount, "a count of %d keys, not %d", count, *keyCount)
		case "list":
			listGroups(next.Every)
		case "probe":
			probing := connect(next.URL)
			must(probing.Get(ctx, string(probed)))
			end := startProbe(probing)
			endProbe = func() any {
				defer probing.Close()
				return end()
			}
		case "take":
			answer = endProbe()
		default:
			fail("no order %q", next.Name)
		}
		client.Close()
		must(0, output.Encode(answer))
	}
}
