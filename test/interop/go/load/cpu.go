// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
)

// The CPU time of all members so far (Linux). /proc has it only in steps of 10 ms.
func serverCPU() (sum time.Duration) {
	for pid := range strings.SplitSeq(*pids, ",") {
		// The clock that clock_getcpuclockid(3) returns.
		clock := int32(^must(strconv.Atoi(pid))<<3 | 2)
		var used unix.Timespec
		must(0, unix.ClockGettime(clock, &used))
		sum += time.Duration(used.Nano())
	}
	return sum
}

// The CPU time so far of the thread that each member began with.
func mainThreadCPU() (times []time.Duration) {
	for pid := range strings.SplitSeq(*pids, ",") {
		fields := strings.Fields(string(must(os.ReadFile("/proc/" + pid + "/schedstat"))))
		times = append(times, time.Duration(must(strconv.Atoi(fields[0]))))
	}
	return times
}

// Waits until the members together use less than a quarter of a CPU, but at most for two seconds.
func awaitQuiet() {
	const period, periodsMax = 20 * time.Millisecond, 100
	for range periodsMax {
		before := serverCPU()
		time.Sleep(period)
		if serverCPU()-before < period/4 {
			return
		}
	}
}
