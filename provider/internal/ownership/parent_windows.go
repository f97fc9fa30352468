package ownership

import (
	"os"
	"strconv"
	"syscall"
)

// parentStart distinguishes the parent process from all others that have had its ID.
func parentStart() string {
	parent, err := syscall.OpenProcess(syscall.PROCESS_QUERY_INFORMATION, false, uint32(os.Getppid()))
	if err != nil {
		return ""
	}
	defer func() { _ = syscall.CloseHandle(parent) }() // it was only read

	var created, exited, kernel, user syscall.Filetime
	if err := syscall.GetProcessTimes(parent, &created, &exited, &kernel, &user); err != nil {
		return ""
	}

	return strconv.FormatInt(created.Nanoseconds(), 10)
}
