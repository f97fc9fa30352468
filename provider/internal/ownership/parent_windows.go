package ownership

import (
	"os"
	"strconv"
	"syscall"
	"unsafe"

	"golang.org/x/sys/windows"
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

// parentArguments returns those after the program's name, or none if they cannot be read.
func parentArguments() []string {
	parent, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION, false, uint32(os.Getppid()))
	if err != nil {
		return nil
	}
	defer func() { _ = windows.CloseHandle(parent) }() // it was only read

	// The text follows its descriptor, and has at most 32,767 characters.
	line := new(struct {
		windows.NTUnicodeString
		_ [1 << 15]uint16
	})
	err = windows.NtQueryInformationProcess(parent, windows.ProcessCommandLineInformation, unsafe.Pointer(line), uint32(unsafe.Sizeof(*line)), nil)
	if err != nil {
		return nil
	}

	words, _ := windows.DecomposeCommandLine(line.String()) // there are none after an error
	return words[min(1, len(words)):]
}
