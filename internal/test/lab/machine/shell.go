package machine

import (
	"context"
	"errors"
	"fmt"
	"io"
)

// Shell runs an interactive root shell on the VM, connected to input and output, until the shell exits. The caller must
// disable local echo.
func (m *Machine) Shell(ctx context.Context, input io.Reader, output io.Writer, rows, columns uint16) error {
	m.mu.Lock()
	terminal := m.terminal
	m.mu.Unlock()
	if terminal == nil {
		return fmt.Errorf("shell on %s: the power is off", m.name)
	}
	go func() { _, _ = io.Copy(output, terminal) }()
	go func() { _, _ = io.Copy(terminal, input) }()
	_, err := m.Run(ctx, Command{Argv: []string{"setsid", "--ctty", "--wait", "sh", "-c",
		fmt.Sprintf("exec <>/dev/ttyS1 >&0 2>&1; stty sane rows %d columns %d; exec env TERM=xterm bash --login", rows,
			columns)}})
	if errors.Is(err, errWentDown) {
		return nil
	}
	return err
}
