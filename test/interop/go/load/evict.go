// SPDX-License-Identifier: Apache-2.0

// Evicts parts of a member's store from the page cache, as the kernel does when memory is short.
// fadvise skips pages that a process has mapped, and both servers map their store. So the pages are
// first unmapped with process_madvise, which needs root, and mincore then checks the result.

package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strconv"
	"unsafe"

	"golang.org/x/sys/unix"
)

// The page cache evicts whole folios, which have up to this size.
const extentBytes = 2 << 20

// A line of /proc/PID/maps for etcd's or etcdx's store: first address, last address, path.
var storeMapping = regexp.MustCompile(`(?m)^(\w+)-(\w+) \S+ 0+ \S+ \d+ +(.*/(?:snap/db|data\.mdb))$`)

func evictTenthOfStore(pid string) error {
	mappings := storeMapping.FindAllStringSubmatch(string(must(os.ReadFile("/proc/"+pid+"/maps"))), -1)
	if mappings == nil {
		return errors.New("the member has not mapped its store")
	}
	file := must(os.Open(mappings[0][3]))
	defer file.Close()
	// Dirty pages cannot be evicted. Reading the file restores what an earlier round has evicted.
	must(0, file.Sync())
	size := int(must(io.Copy(io.Discard, file)))
	process, err := unix.PidfdOpen(must(strconv.Atoi(pid)), 0)
	if err != nil {
		return fmt.Errorf("pidfd_open: %w", err)
	}
	defer unix.Close(process)
	for offset := 0; offset < size; offset += 10 * extentBytes {
		for _, mapping := range mappings {
			address := must(strconv.ParseUint(mapping[1], 16, 64)) + uint64(offset)
			end := must(strconv.ParseUint(mapping[2], 16, 64))
			if address >= end {
				continue
			}
			vector := [2]uint64{address, min(extentBytes, end-address)}
			_, _, errno := unix.Syscall6(unix.SYS_PROCESS_MADVISE, uintptr(process), uintptr(unsafe.Pointer(&vector)), 1, unix.MADV_PAGEOUT, 0, 0)
			if errno != 0 {
				return fmt.Errorf("process_madvise needs root and Linux 5.10: %w", errno)
			}
		}
		must(0, unix.Fadvise(int(file.Fd()), int64(offset), extentBytes, unix.FADV_DONTNEED))
	}
	if share := missingShare(file, size); share < 0.08 {
		return fmt.Errorf("only %.1f %% of %s could be evicted; choose another --dir", 100*share, file.Name())
	}
	return nil
}

// The share of the file's pages that are not in the page cache.
func missingShare(file *os.File, size int) float64 {
	mapped := must(unix.Mmap(int(file.Fd()), 0, size, unix.PROT_READ, unix.MAP_SHARED))
	defer unix.Munmap(mapped)
	pages := make([]byte, (size+os.Getpagesize()-1)/os.Getpagesize())
	_, _, errno := unix.Syscall(unix.SYS_MINCORE, uintptr(unsafe.Pointer(&mapped[0])), uintptr(size), uintptr(unsafe.Pointer(&pages[0])))
	expect(errno == 0, "mincore: %v", errno)
	missing := 0
	for _, page := range pages {
		missing += int(^page & 1)
	}
	return float64(missing) / float64(len(pages))
}
