package keepalived

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxInput is the size limit in bytes of all files of a director, including the expansion of variables and ~SEQ.
const maxInput = 16 << 20

// shownName returns a file name that is safe in a comment and on a terminal.
func shownName(name string) string {
	if spec.Printable(name) == name {
		return name
	}
	quoted := strconv.Quote(name)
	return quoted[1 : len(quoted)-1]
}

// position is a line of a file, which has its shownName.
type position struct {
	file string
	line int
}

func (p position) String() string { return fmt.Sprintf("%s:%d", p.file, p.line) }

// readFile reads a configuration file of up to maxInput bytes.
func readFile(name string) ([]byte, error) {
	info, err := os.Stat(name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("%s does not exist: give the path of a keepalived.conf, such as /etc/keepalived/keepalived.conf", name)
	case err != nil:
		return nil, fmt.Errorf("read the configuration: %w", err)
	case info.IsDir():
		return nil, fmt.Errorf("%s is a directory: give the file in it, such as %s", name, filepath.Join(name, "keepalived.conf"))
	case info.Size() > maxInput:
		return nil, tooLarge(name)
	}

	file, err := os.Open(name)
	if err != nil {
		return nil, fmt.Errorf("read the configuration: %w", err)
	}
	defer func() { _ = file.Close() }()

	text, err := io.ReadAll(io.LimitReader(file, maxInput+1)) // a pipe has no size
	if err != nil {
		return nil, fmt.Errorf("read the configuration: %w", err)
	}
	if len(text) > maxInput {
		return nil, tooLarge(name)
	}
	return text, nil
}

func tooLarge(name string) error {
	return fmt.Errorf("%s has more than %d MiB, with its includes and repetitions: convert it in parts", name, maxInput>>20)
}
