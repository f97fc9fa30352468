package ownership

import (
	"os"
	"strconv"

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
