package invocation

import (
	"os"

	"golang.org/x/sys/windows"
)

// parentProcess returns only the parent's executable. Reading another process's arguments would require package unsafe.
func parentProcess() (executable string, arguments []string) {
	parent, err := windows.OpenProcess(windows.PROCESS_QUERY_LIMITED_INFORMATION, false, uint32(os.Getppid()))
	if err != nil {
		return "", nil
	}
	defer func() { _ = windows.CloseHandle(parent) }()

	path := make([]uint16, windows.MAX_LONG_PATH)
	length := uint32(len(path))
	if err := windows.QueryFullProcessImageName(parent, 0, &path[0], &length); err != nil {
		return "", nil
	}
	return windows.UTF16ToString(path[:length]), nil
}
