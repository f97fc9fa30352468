package sandbox

import (
	"io"
	"testing"
)

var _ func(io.Reader, io.Writer) error = Keep

func TestDeprecatedNames(t *testing.T) {
	t.Parallel()
	if !IsKeeper([]string{"lvs-agent", KeeperArgument}) || IsKeeper([]string{"lvs-agent", "run"}) {
		t.Error("IsKeeper does not recognize exactly KeeperArgument")
	}
}
