package rawsys

import (
	"fmt"
	"os"
	"sync/atomic"
	"unsafe"

	"golang.org/x/sys/unix"
)

// MapWords resizes f to n 64-bit words and maps it into memory until the process exits. The pages are faulted in up
// front, and other processes that map the file see every store.
func MapWords(f *os.File, n int) ([]atomic.Int64, error) {
	size := n * int(unsafe.Sizeof(atomic.Int64{}))
	if err := f.Truncate(int64(size)); err != nil {
		return nil, err
	}
	data, err := unix.Mmap(int(f.Fd()), 0, size, unix.PROT_READ|unix.PROT_WRITE, unix.MAP_SHARED|unix.MAP_POPULATE)
	if err != nil {
		return nil, fmt.Errorf("map %s into memory: %w", f.Name(), err)
	}
	return unsafe.Slice((*atomic.Int64)(unsafe.Pointer(&data[0])), n), nil
}
