package sandbox

import (
	"errors"
	"fmt"
	"os"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// inlineDescriptor is the descriptor with the text of an inline script.
const inlineDescriptor = 3

// inlineScript returns how to run the text of a script: by the interpreter in its first line, as the kernel would.
//
// The text is not written to a file. The user of scripts cannot enter the state directory, and must not get access to it.
func inlineScript(content string) (request, error) {
	program, argument := spec.Interpreter(content)
	info, err := os.Stat(program)
	switch {
	case err != nil:
		return request{}, fmt.Errorf(
			"the first line names the interpreter %s: %s on this director",
			program,
			plainError(err),
		)
	case !info.Mode().IsRegular() || info.Mode()&0o111 == 0:
		return request{}, fmt.Errorf(
			"the first line names the interpreter %s, which is not an executable on this director",
			program,
		)
	}

	r := request{File: program, Line: []string{program}, Content: content}
	if argument != "" {
		r.Line = append(r.Line, argument)
	}
	r.Line = append(r.Line, fmt.Sprintf("/proc/self/fd/%d", inlineDescriptor))
	return r, nil
}

// sealedFile returns an in-memory file that is immutable, even for a process that inherits it.
func sealedFile(content string) (*os.File, error) {
	fd, err := unix.MemfdCreate("script", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING|unix.MFD_NOEXEC_SEAL)
	if errors.Is(err, unix.EINVAL) { // before Linux 6.3
		fd, err = unix.MemfdCreate("script", unix.MFD_CLOEXEC|unix.MFD_ALLOW_SEALING)
	}
	if err != nil {
		return nil, fmt.Errorf("create a file for the script: %w", err)
	}

	file := os.NewFile(uintptr(fd), "script")
	_, err = file.WriteString(content)
	if err == nil {
		_, err = unix.FcntlInt(
			file.Fd(),
			unix.F_ADD_SEALS,
			unix.F_SEAL_WRITE|unix.F_SEAL_GROW|unix.F_SEAL_SHRINK|unix.F_SEAL_SEAL,
		)
	}
	if err != nil {
		_ = file.Close()
		return nil, fmt.Errorf("write the script: %w", err)
	}
	return file, nil
}
