// SPDX-License-Identifier: Apache-2.0

package main

import (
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
