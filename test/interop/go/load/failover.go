// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

const (
	failoverInterval = 20 * time.Millisecond
	failoverTTL      = 30
)

// What the clients saw during one change of leader.
type failoverReport struct {
	mutex    sync.Mutex
	Requests int `json:"requests"`
	// How often each request failed with each error, or had a wrong effect.
	Failures map[string]int `json:"failures"`
	// The longest time in which one client had no successful put.
	GapMillis float64 `json:"gapMillis"`
}

func (r *failoverReport) count(request string, err error) error {
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.Requests++
	if err != nil {
		r.Failures[request+": "+err.Error()]++
	}
	return err
}

// Uses one member until the context ends, and then compares the versions of its keys with its writes.
func (r *failoverReport) use(until context.Context, url string, ready *sync.WaitGroup) {
	client := connect(url)
	defer client.Close()
	session := must(concurrency.NewSession(client, concurrency.WithTTL(failoverTTL)))
	defer session.Close()
	putKey, txnKey := fmt.Sprintf("/failover/%x/put", session.Lease()), fmt.Sprintf("/failover/%x/txn", session.Lease())
	mutex := concurrency.NewMutex(session, "/failover/lock")
	var puts, txns atomic.Int64
	var writes series
	var loops sync.WaitGroup
	repeat := func(name string, request func(context.Context) error) {
		loops.Go(func() {
			for ; until.Err() == nil; time.Sleep(failoverInterval) {
				limited, cancel := context.WithTimeout(ctx, 2*requestTimeout)
				r.count(name, request(limited))
				cancel()
			}
		})
	}
	writes.reset()
	loops.Go(func() {
		openLoop(until, func() time.Duration { return failoverInterval }, &writes, func(limited context.Context, _ int) error {
			_, err := client.Put(limited, putKey, "")
			if err == nil {
				puts.Add(1)
			}
			return r.count("put", err)
		})
	})
	repeat("txn", func(limited context.Context) error {
		isNext := clientv3.Compare(clientv3.Version(txnKey), "=", txns.Load())
		response, err := client.Txn(limited).If(isNext).Then(clientv3.OpPut(txnKey, "")).Commit()
		if err == nil && !response.Succeeded {
			return errors.New("the key has another version")
		}
		if err == nil {
			txns.Add(1)
		}
		return err
	})
	repeat("get", func(limited context.Context) error {
		least := puts.Load()
		version, err := versionOf(limited, client, putKey)
		if err == nil && version < least {
			return errors.New("an acknowledged put is missing")
		}
		return err
	})
	repeat("renewal", func(limited context.Context) error {
		_, err := client.KeepAliveOnce(limited, session.Lease())
		return err
	})
	repeat("lock", func(limited context.Context) error {
		if err := mutex.Lock(limited); err != nil {
			return err
		}
		return mutex.Unlock(limited)
	})
	if *reconnects {
		repeat("watch", func(limited context.Context) error {
			watcher := clientv3.NewWatcher(client)
			defer watcher.Close()
			created := <-watcher.Watch(clientv3.WithRequireLeader(limited), putKey, clientv3.WithCreatedNotify())
			return errors.Join(created.Err(), limited.Err())
		})
	}
	ready.Done()
	loops.Wait()
	gap := writes.outcomes().longestGap
	version := must(versionOf(ctx, client, putKey))
	if version != puts.Load() {
		r.count("version", fmt.Errorf("%d after %d acknowledged puts", version, puts.Load()))
	}
	r.mutex.Lock()
	defer r.mutex.Unlock()
	r.GapMillis = max(r.GapMillis, gap.Seconds()*1e3)
}

func versionOf(limited context.Context, client *clientv3.Client, key string) (int64, error) {
	response, err := client.Get(limited, key)
	if err != nil || len(response.Kvs) == 0 {
		return 0, err
	}
	return response.Kvs[0].Version, nil
}

// Runs one client for each endpoint. Prints "ready", and after a line of input the report.
func failover() {
	report := &failoverReport{Failures: map[string]int{}}
	until, stop := context.WithCancel(ctx)
	var ready, users sync.WaitGroup
	for _, url := range strings.Split(*endpoints, ",") {
		ready.Add(1)
		users.Go(func() { report.use(until, url, &ready) })
	}
	ready.Wait()
	fmt.Println("ready")
	bufio.NewScanner(os.Stdin).Scan()
	stop()
	users.Wait()
	must(0, json.NewEncoder(os.Stdout).Encode(report))
}
