package ownership

import (
	"encoding/binary"
	"os"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// parentStart distinguishes the parent process from all others that have had its ID.
func parentStart() string {
	info, err := unix.SysctlKinfoProc("kern.proc.pid", os.Getppid())
	if err != nil {
		return ""
	}

	return strconv.FormatInt(info.Proc.P_starttime.Nano(), 10)
}

// parentArguments returns those after the program's name, or none if they cannot be read.
func parentArguments() []string {
	// The number of arguments precedes the executable's path, the arguments and the environment.
	const countSize = 4
	raw, err := unix.SysctlRaw("kern.procargs2", os.Getppid())
	if err != nil || len(raw) < countSize {
		return nil
	}

	count := int(binary.NativeEndian.Uint32(raw))
	words := strings.FieldsFunc(string(raw[countSize:]), func(r rune) bool { return r == 0 })
	if count < 1 || len(words) <= count {
		return nil
	}
	return words[2 : 1+count]
}
