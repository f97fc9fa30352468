package sandbox

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

const shell = "/bin/sh"

// orWithShell calls start, and calls it again with the shell if the program is a script without a #! line, as execvp(3) does.
func (r request) orWithShell(start func(request) error) error {
	err := start(r)
	if !errors.Is(err, unix.ENOEXEC) || !isPlainScript(r.File) {
		return err
	}

	r.Line = slices.Concat([]string{shell, r.File}, r.Line[1:])
	r.File = shell
	return start(r)
}

// isPlainScript reports whether a file is text that does not try to name an interpreter.
func isPlainScript(path string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }()

	text, err := io.ReadAll(io.LimitReader(file, firstLine))
	namesInterpreter := bytes.HasPrefix(bytes.TrimPrefix(text, []byte("\ufeff")), []byte("#!"))
	return err == nil && !namesInterpreter && !bytes.ContainsRune(text, 0)
}
