package invocation

import (
	"encoding/binary"
	"os"
	"strings"

	"golang.org/x/sys/unix"
)

// parentProcess returns the parent's executable, and its arguments after the program's name.
func parentProcess() (executable string, arguments []string) {
	// The value has the number of arguments, the executable, padding, the arguments and the environment.
	const countSize = 4
	raw, err := unix.SysctlRaw("kern.procargs2", os.Getppid())
	if err != nil || len(raw) < countSize {
		return "", nil
	}

	count := int(binary.NativeEndian.Uint32(raw))
	executable, rest, _ := strings.Cut(string(raw[countSize:]), "\x00")
	words := strings.Split(strings.TrimLeft(rest, "\x00"), "\x00")
	if count < 1 || count > len(words) {
		return executable, nil
	}
	return executable, words[1:count]
}
