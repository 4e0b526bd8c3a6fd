// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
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

// The unit of times in /proc.
const tick = 10 * time.Millisecond

// The CPU time of all members so far, by the kind of thread. It omits threads that have ended.
func threadCPU() map[string]time.Duration {
	sums := map[string]time.Duration{}
	for pid := range strings.SplitSeq(*pids, ",") {
		for _, task := range must(filepath.Glob("/proc/" + pid + "/task/*")) {
			stat, err := os.ReadFile(task + "/stat")
			if err != nil {
				continue
			}
			name, rest, _ := strings.Cut(string(stat), ") ")
			fields := strings.Fields(rest)
			user := time.Duration(must(strconv.Atoi(fields[11]))) * tick
			sums["kernel"] += time.Duration(must(strconv.Atoi(fields[12]))) * tick
			switch {
			case filepath.Base(task) == pid:
				sums["main"] += user
			case strings.HasSuffix(name, "V8Worker"):
				sums["v8"] += user
			default:
				sums["others"] += user
			}
		}
	}
	return sums
}

// The microseconds that each kind of thread has used since an earlier threadCPU.
func threadMicrosSince(before map[string]time.Duration) map[string]float64 {
	micros := map[string]float64{}
	for kind, used := range threadCPU() {
		micros[kind] = (used - before[kind]).Seconds() * 1e6
	}
	return micros
}
