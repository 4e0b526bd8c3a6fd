// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"slices"
	"sync"
	"time"
)

// As in etcdctl. It also limits the requests in flight, to this many seconds of the rate.
const requestTimeout = 5 * time.Second

// Starts requests until the context ends, without waiting for earlier ones, so that a slow server
// does not lower the rate. The time between two starts is what interval returns: a constant for
// even spacing, or an exponential variate for independent callers. A latency counts from the time
// at which its request was due. It returns when the last request has ended.
func openLoop(until context.Context, interval func() time.Duration, into *series, request func(context.Context, int) error) {
	var requests sync.WaitGroup
	defer requests.Wait()
	due := time.Now()
	for number := 0; ; number++ {
		due = due.Add(interval())
		select {
		case <-until.Done():
			return
		case <-time.After(time.Until(due)):
		}
		started := due
		requests.Go(func() {
			limited, cancel := context.WithTimeout(ctx, requestTimeout)
			defer cancel()
			into.record(started, request(limited, number))
		})
	}
}

// The outcomes of one kind of request or event, since the last reset.
type series struct {
	mutex       sync.Mutex
	lastSuccess time.Time
	longestGap  time.Duration
	latencies   []time.Duration
	failures    int
}

type outcomes struct {
	// The longest time without a success, including the time since the last one.
	longestGap time.Duration
	// Of the successes.
	latencies []time.Duration
	failures  int
}

// Returns the outcomes up to now.
func (s *series) reset() outcomes {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	before := outcomes{s.longestGap, s.latencies, s.failures}
	s.lastSuccess, s.longestGap, s.latencies, s.failures = time.Now(), 0, nil, 0
	return before
}

func (s *series) record(due time.Time, err error) {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	if err != nil {
		s.failures++
		return
	}
	now := time.Now()
	s.longestGap = max(s.longestGap, now.Sub(s.lastSuccess))
	s.lastSuccess = now
	s.latencies = append(s.latencies, now.Sub(due))
}

func (s *series) outcomes() outcomes {
	s.mutex.Lock()
	defer s.mutex.Unlock()
	return outcomes{max(s.longestGap, time.Since(s.lastSuccess)), slices.Clone(s.latencies), s.failures}
}

// By nearest rank; 0 without latencies. Sorts its argument.
func percentileMillis(latencies []time.Duration, percent int) float64 {
	if len(latencies) == 0 {
		return 0
	}
	slices.Sort(latencies)
	return latencies[(len(latencies)*percent+99)/100-1].Seconds() * 1e3
}
