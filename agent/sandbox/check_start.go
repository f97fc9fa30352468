package sandbox

import (
	"errors"
	"io"
	"os"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// firstLine is the number of bytes that the kernel reads to find a script's interpreter (binfmt_script).
const firstLine = 256

// checkStart runs as the user of programs. It returns why a program could not start: the user may not access it, or its
// interpreter is missing.
func checkStart(r request) response {
	err := unix.Access(r.File, unix.X_OK)
	if err == nil {
		err = checkInterpreter(r.File)
	}
	if err != nil {
		return response{Run: r.Run, Unstarted: plainError(err), Errno: errnoOf(err)}
	}
	return response{Run: r.Run}
}

// checkInterpreter returns why a script's interpreter cannot run it. A file that cannot be read is not treated as a script.
func checkInterpreter(path string) error {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }()

	text, err := io.ReadAll(io.LimitReader(file, firstLine))
	if err != nil {
		return err
	}

	program, _ := spec.Interpreter(string(text))
	switch {
	case strings.HasPrefix(string(text), "\ufeff#!"):
		return errors.New("it begins with an invisible byte-order mark: save it as UTF-8 without one")
	case strings.HasSuffix(program, "\r"):
		return errors.New("its first line has a Windows line ending: save it with Unix line endings")
	case program == "":
		return nil
	}
	return unix.Access(program, unix.X_OK)
}
