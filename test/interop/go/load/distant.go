// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	relayChunkBytes, relayChunksMax = 64 * 1024, 4096
	limitSamples                    = 41
	callerTime                      = 1500 * time.Millisecond
	renewalsPerSecond, renewedTTL   = 20, 60
)

// Copies each chunk after the delay, in order. Go's own timers would round the delay up to milliseconds.
func delayed(from, to net.Conn, delay time.Duration) {
	type chunk struct {
		due   time.Time
		bytes []byte
	}
	chunks := make(chan chunk, relayChunksMax)
	go func() {
		defer to.Close()
		for next := range chunks {
			for left := time.Until(next.due); left > 0; left = time.Until(next.due) {
				wait := syscall.NsecToTimespec(left.Nanoseconds())
				_ = syscall.Nanosleep(&wait, nil)
			}
			_, _ = to.Write(next.bytes)
		}
	}()
	defer close(chunks)
	for buffer := make([]byte, relayChunkBytes); ; {
		length, err := from.Read(buffer)
		if err != nil {
			return
		}
		chunks <- chunk{time.Now().Add(delay), append([]byte{}, buffer[:length]...)}
	}
}

// Serves each connection to a new port; returns its address.
func listen(serve func(net.Conn)) string {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	go func() {
		for {
			go serve(must(listener.Accept()))
		}
	}()
	return listener.Addr().String()
}

func relayTo(address string, roundTrip time.Duration) string {
	return listen(func(near net.Conn) {
		far, err := net.Dial("tcp", address)
		if err != nil {
			near.Close()
			return
		}
		go delayed(near, far, roundTrip/2)
		delayed(far, near, roundTrip/2)
	})
}

func medianMillis(operate func(number int)) float64 {
	latencies := make([]time.Duration, limitSamples)
	for number := range latencies {
		start := time.Now()
		operate(number)
		latencies[number] = time.Since(start)
	}
	return percentileMillis(latencies, 50)
}

// Measures a round trip through a relay, and a sync of an allocated file in the directory.
func limit(roundTrip time.Duration, directory string) map[string]float64 {
	echo := listen(func(peer net.Conn) { _, _ = io.Copy(peer, peer) })
	link := must(net.Dial("tcp", relayTo(echo, roundTrip)))
	defer link.Close()
	file := must(os.CreateTemp(directory, "sync"))
	defer file.Close()
	record := make([]byte, 512)
	must(file.Write(make([]byte, limitSamples*len(record))))
	must(0, file.Sync())
	return map[string]float64{
		"roundTripMillis": medianMillis(func(int) {
			must(link.Write(record))
			must(io.ReadFull(link, record))
		}),
		"syncMillis": medianMillis(func(number int) {
			must(file.WriteAt(record, int64(number*len(record))))
			must(0, syscall.Fdatasync(int(file.Fd())))
		}),
	}
}

// Prints "ready". Then it answers "relay ADDRESS" with the address of a new relay, and "limit DIRECTORY"
// with the measured times.
func relays(roundTrip time.Duration) {
	output := json.NewEncoder(os.Stdout)
	fmt.Println("ready")
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		switch order, subject, _ := strings.Cut(lines.Text(), " "); order {
		case "relay":
			fmt.Println(relayTo(subject, roundTrip))
		case "limit":
			must(0, output.Encode(limit(roundTrip, subject)))
		default:
			fail("no order %q", lines.Text())
		}
	}
}

// One caller puts a key, and watches it at the same member. Returns the latencies in nanoseconds.
func oneCaller(member string) map[string][]time.Duration {
	const key = "/one-caller"
	client := clients[must(strconv.Atoi(member))]
	// After a linearizable read, the member has applied all earlier puts.
	must(client.Get(ctx, key))
	watching, cancel := context.WithCancel(ctx)
	defer cancel()
	watch := client.Watch(watching, key, clientv3.WithCreatedNotify())
	<-watch
	var writes, events []time.Duration
	for end := time.Now().Add(callerTime); time.Now().Before(end); {
		start := time.Now()
		revision := must(client.Put(ctx, key, stamped(0, heartbeatBytes))).Header.Revision
		writes = append(writes, time.Since(start))
		seen := (<-watch).Events
		events = append(events, time.Since(start))
		expect(len(seen) == 1 && seen[0].Kv.ModRevision == revision, "no event for revision %d", revision)
	}
	return map[string][]time.Duration{"writes": writes, "events": events}
}

// Renews one lease at the members in turn.
func (c *controlPlane) startRenewals() {
	id := must(clients[0].Grant(ctx, renewedTTL)).ID
	go openLoop(ctx, randomIntervals(float64(time.Second)/renewalsPerSecond), &c.renewals, func(limited context.Context, number int) error {
		_, err := clientFor(number).KeepAliveOnce(limited, id)
		return err
	})
}
