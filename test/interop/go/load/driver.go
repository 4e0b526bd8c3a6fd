// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3election/v3electionpb"
	"go.etcd.io/etcd/server/v3/etcdserver/api/v3lock/v3lockpb"
	"google.golang.org/grpc"
)

// One operation of bench/faults/pairs/driver.ts, which describes them.
type command struct {
	ID            int    `json:"id"`
	Endpoints     string `json:"endpoints"`
	Operation     string `json:"operation"`
	Key           string `json:"key"`
	Value         string `json:"value"`
	Lease         int64  `json:"lease"`
	TimeoutMillis int    `json:"timeoutMs"`
}

// Any number of replies with progress, then one without.
type reply struct {
	ID       int    `json:"id"`
	Progress bool   `json:"progress"`
	Error    string `json:"error"`
	// The key of an event, or the one that a swap has replaced.
	Version int64  `json:"version,omitempty"`
	Value   string `json:"value,omitempty"`
}

func (c command) run(client *clientv3.Client, progress func(reply)) (err error) {
	limited, cancel := context.WithTimeout(ctx, time.Duration(c.TimeoutMillis)*time.Millisecond)
	defer cancel()
	name, patient := []byte(c.Key), grpc.WaitForReady(true)
	switch c.Operation {
	case "put":
		_, err = client.Put(limited, c.Key, c.Value)
	case "swap":
		var response *clientv3.PutResponse
		response, err = client.Put(limited, c.Key, c.Value, clientv3.WithPrevKV())
		if err == nil && response.PrevKv != nil {
			progress(reply{Version: response.PrevKv.Version, Value: string(response.PrevKv.Value)})
		}
	case "get":
		_, err = client.Get(limited, c.Key)
	case "delete":
		_, err = client.Delete(limited, c.Key)
	case "lock":
		request := &v3lockpb.LockRequest{Name: name, Lease: c.Lease}
		_, err = v3lockpb.NewLockClient(client.ActiveConnection()).Lock(limited, request, patient)
	case "campaign":
		request := &v3electionpb.CampaignRequest{Name: name, Lease: c.Lease}
		_, err = v3electionpb.NewElectionClient(client.ActiveConnection()).Campaign(limited, request, patient)
	case "watch":
		// As etcdctl and kube-apiserver do.
		for response := range client.Watch(clientv3.WithRequireLeader(limited), c.Key, clientv3.WithCreatedNotify()) {
			if response.Err() != nil {
				return response.Err()
			}
			if response.Created {
				progress(reply{})
			}
			for _, event := range response.Events {
				progress(reply{Version: event.Kv.Version})
			}
		}
		err = errors.New("the watch has ended")
	case "renew":
		for range must(client.KeepAlive(limited, clientv3.LeaseID(c.Lease))) {
			progress(reply{})
		}
	default:
		fail("no operation %q", c.Operation)
	}
	return err
}

// Prints "ready", and runs each line of input concurrently as a command.
func drive() {
	var writing sync.Mutex
	output := json.NewEncoder(os.Stdout)
	send := func(line any) {
		writing.Lock()
		defer writing.Unlock()
		must(0, output.Encode(line))
	}
	send("ready")
	byEndpoints := map[string]*clientv3.Client{}
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		var next command
		must(0, json.Unmarshal(lines.Bytes(), &next))
		if byEndpoints[next.Endpoints] == nil {
			byEndpoints[next.Endpoints] = connect(strings.Split(next.Endpoints, ",")...)
		}
		go func(client *clientv3.Client) {
			last := reply{ID: next.ID}
			progress := func(each reply) {
				each.ID, each.Progress = next.ID, true
				send(each)
			}
			if err := next.run(client, progress); err != nil {
				last.Error = err.Error()
			}
			send(last)
		}(byEndpoints[next.Endpoints])
	}
}
