package machine

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/uml"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// commandChannel runs commands on a VM. Each command has a shared directory. A serial line carries the directory's name to
// the VM to start the command, and back when the command exits. serve.sh is the other end.
type commandChannel struct {
	conn  net.Conn
	share string

	mu      sync.Mutex
	boots   int
	changed chan struct{} // closed at the next change of boots, and when the line is dead
	dead    bool
	count   int
	running map[string]chan error // by directory; receives nil when the command exits
}

// errWentDown is the error of a command whose VM has stopped.
var errWentDown = errors.New("the machine went down before the command ended")

func newCommandChannel(conn net.Conn, share string) *commandChannel {
	l := &commandChannel{conn: conn, share: share, changed: make(chan struct{}), running: map[string]chan error{}}
	go l.listen()
	return l
}

func (l *commandChannel) close() error { return l.conn.Close() }

// listen reads from the VM until its kernel exits.
func (l *commandChannel) listen() {
	lines := bufio.NewScanner(l.conn)
	for lines.Scan() {
		switch word, argument, _ := strings.Cut(strings.TrimSpace(lines.Text()), " "); word {
		case "up":
			l.reset(false)
		case "late":
			if late, err := time.ParseDuration(argument); err == nil && late >= testmark.MinStall {
				testmark.Stall(late)
			}
		default:
			l.finish(word)
		}
	}
	l.reset(true)
}

func (l *commandChannel) finish(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if end, ok := l.running[name]; ok {
		end <- nil
		delete(l.running, name)
	}
}

// reset fails all running commands after the VM has stopped or rebooted.
func (l *commandChannel) reset(dead bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for name, end := range l.running {
		end <- errWentDown
		delete(l.running, name)
	}
	if l.dead = dead; !dead {
		l.boots++
	}
	close(l.changed)
	l.changed = make(chan struct{})
}

func (l *commandChannel) bootCount() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.boots
}

// waitForBoot waits until the VM accepts commands after its nth boot.
func (l *commandChannel) waitForBoot(ctx context.Context, n int) error {
	for {
		l.mu.Lock()
		boots, dead, changed := l.boots, l.dead, l.changed
		l.mu.Unlock()
		switch {
		case boots >= n:
			return nil
		case dead:
			return errors.New("it halted")
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("it takes no commands: %w", context.Cause(ctx))
		}
	}
}

// run runs a command, streams its output, and returns its exit status.
func (l *commandChannel) run(ctx context.Context, c Command) (exitStatus int, err error) {
	name, end := l.register()
	dir := filepath.Join(l.share, name)
	defer func() {
		l.forget(name)
		_ = os.RemoveAll(dir)
	}()
	if err := l.write(dir, c); err != nil {
		return 0, err
	}
	var copying sync.WaitGroup
	halted := make(chan struct{})
	for file, to := range map[string]io.Writer{"stdout": c.Stdout, "stderr": c.Stderr} {
		if to != nil {
			copying.Go(func() { _ = uml.CopyGrowing(filepath.Join(dir, file), to, halted) })
		}
	}
	if _, err = io.WriteString(l.conn, name+"\n"); err == nil {
		select {
		case err = <-end:
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	close(halted)
	copying.Wait()
	if err != nil {
		return 0, err
	}
	status, err := os.ReadFile(filepath.Join(dir, "status"))
	if err != nil {
		return 0, err
	}
	return strconv.Atoi(strings.TrimSpace(string(status)))
}

func (l *commandChannel) register() (name string, end chan error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.count++
	name, end = strconv.Itoa(l.count), make(chan error, 1)
	l.running[name] = end
	if l.dead {
		end <- errWentDown
	}
	return name, end
}

func (l *commandChannel) forget(name string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.running, name)
}

// write creates a command's directory.
func (l *commandChannel) write(dir string, c Command) error {
	if err := os.Mkdir(dir, 0o755); err != nil {
		return err
	}
	input, err := os.Create(filepath.Join(dir, "input"))
	if err != nil {
		return err
	}
	if c.Stdin != nil {
		_, err = io.Copy(input, c.Stdin)
	}
	if err := errors.Join(err, input.Close()); err != nil {
		return err
	}
	var script bytes.Buffer
	script.WriteString("cd /\nexec")
	if c.User != "" {
		fmt.Fprintf(&script, " runuser -u %s --", uml.Quote(c.User))
	}
	for _, word := range c.Argv {
		fmt.Fprintf(&script, " %s", uml.Quote(word))
	}
	script.WriteByte('\n')
	return errors.Join(
		os.WriteFile(filepath.Join(dir, "command"), script.Bytes(), 0o644),
		os.WriteFile(filepath.Join(dir, "stdout"), nil, 0o644),
		os.WriteFile(filepath.Join(dir, "stderr"), nil, 0o644))
}
