package invocation

import (
	"os"
	"unsafe"

	"golang.org/x/sys/windows"
)

// parentProcess returns the parent's executable, and its arguments after the program's name.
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
	return windows.UTF16ToString(path[:length]), argumentsOf(parent)
}

func argumentsOf(process windows.Handle) []string {
	// The text follows its descriptor, and has at most 32,767 characters.
	line := new(struct {
		windows.NTUnicodeString
		_ [1 << 15]uint16
	})
	size := uint32(unsafe.Sizeof(*line))
	if err := windows.NtQueryInformationProcess(process, windows.ProcessCommandLineInformation, unsafe.Pointer(line), size, nil); err != nil {
		return nil
	}

	words, _ := windows.DecomposeCommandLine(line.String()) // there are none after an error
	return words[min(1, len(words)):]
}
