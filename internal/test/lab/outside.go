package lab

import (
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"os/exec"
	"strings"
	"sync"
	"syscall"

	"github.com/hashicorp/yamux"
)

// A guest starts programs thirty times as slowly as its host. So a program that does not need the guest's kernel, such
// as Terraform, runs outside: on the host, with connections that are made in the guest. The two talk over a channel
// (channel.go).

// outsideVariable is the environment variable with a directory that guest and host share.
const outsideVariable = "LVS_LAB_OUTSIDE"

// outsideProgram is a program that a guest runs on its host.
type outsideProgram struct {
	Dir       string
	Env, Argv []string
	// Host is the host of the guest's network that the program's connections are made from.
	Host int
}

// outsideMessage is a message about such a program: a part of its output, or its exit status.
type outsideMessage struct {
	Output []byte
	Ended  bool
	Status int
	// Problem is the reason if there is no exit status.
	Problem string
}

// outsideError is the exit status of a program that ran outside.
type outsideError struct{ status int }

func (e outsideError) Error() string { return fmt.Sprintf("exit status %d", e.status) }

// ExitCode is like that of exec.ExitError.
func (e outsideError) ExitCode() int { return e.status }

// outside is the guest's end of the channel.
var outside struct {
	once sync.Once
	line *yamux.Session
	err  error

	mu    sync.Mutex
	hosts []*Host
}

// MakeSharedDir creates a directory that guest and host share.
func MakeSharedDir() (string, error) { return os.MkdirTemp(os.Getenv(outsideVariable), "lvs-lab-") }

// SharedDir is MakeSharedDir for as long as a test runs.
func SharedDir(t TB) string {
	t.Helper()
	dir, err := MakeSharedDir()
	if err != nil {
		t.Fatalf("make a directory: %v", err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(dir); err != nil {
			t.Errorf("remove a directory: %v", err)
		}
	})
	return dir
}

// RunClient runs an HTTPS client, such as Terraform, in dir with connections that originate on h. In a guest, if dir is
// below a directory from MakeSharedDir, the program runs outside the guest, which is much faster. A nonzero exit status is an
// error with an ExitCode method. A nil h is the network of this process.
func (h *Host) RunClient(ctx context.Context, dir string, env []string, output io.Writer, argv ...string) error {
	if runsOutside(dir) {
		return h.runOutside(ctx, dir, env, output, argv...)
	}
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	if h != nil {
		cmd = h.Command(ctx, argv...)
	}
	cmd.Dir, cmd.Env = dir, env
	cmd.Stdout, cmd.Stderr = output, output
	return cmd.Run()
}

// runsOutside reports whether a program with this working directory can run outside.
func runsOutside(dir string) bool {
	shared := os.Getenv(outsideVariable)
	return shared != "" && strings.HasPrefix(dir, shared+"/")
}

// runOutside runs a program outside the guest at native speed, as if it were on h. It reaches the guest's network only over HTTPS.
func (h *Host) runOutside(ctx context.Context, dir string, env []string, output io.Writer, argv ...string) error {
	outside.once.Do(func() { outside.line, outside.err = connectOutside() })
	if outside.err != nil {
		return outside.err
	}
	outside.mu.Lock()
	outside.hosts = append(outside.hosts, h)
	id := len(outside.hosts) - 1
	outside.mu.Unlock()
	stream, err := outside.line.Open()
	if err != nil {
		return fmt.Errorf("run %s outside: %w", argv[0], err)
	}
	defer func() { _ = stream.Close() }()
	defer context.AfterFunc(ctx, func() { _ = stream.Close() })()
	if err := gob.NewEncoder(stream).Encode(outsideProgram{Dir: dir, Env: env, Argv: argv, Host: id}); err != nil {
		return fmt.Errorf("run %s outside: %w", argv[0], err)
	}
	responses := gob.NewDecoder(stream)
	for {
		var n outsideMessage
		switch err := responses.Decode(&n); {
		case ctx.Err() != nil:
			return ctx.Err()
		case err != nil:
			return fmt.Errorf("run %s outside: %w", argv[0], err)
		case n.Problem != "":
			return fmt.Errorf("run %s outside: %s", argv[0], n.Problem)
		case n.Ended && n.Status != 0:
			return outsideError{n.Status}
		case n.Ended:
			return nil
		}
		if _, err := output.Write(n.Output); err != nil {
			return err
		}
	}
}

// connectOutside opens the channel, and dials the connections that the host requests.
func connectOutside() (*yamux.Session, error) {
	end, err := openChannel(os.Getenv(outsideVariable))
	if err != nil {
		return nil, err
	}
	line, err := yamux.Client(end, channelConfig())
	if err != nil {
		return nil, err
	}
	go func() {
		for {
			stream, err := line.Accept()
			if err != nil {
				return // the guest halts
			}
			go connectInside(stream)
		}
	}()
	return line, nil
}

func channelConfig() *yamux.Config {
	settings := yamux.DefaultConfig()
	settings.EnableKeepAlive = false // the channel may stop for as long as the guest does
	settings.LogOutput = io.Discard
	return settings
}

// connectInside makes a connection from a host in the guest.
func connectInside(stream net.Conn) {
	defer func() { _ = stream.Close() }()
	var id int
	var address string
	if _, err := fmt.Fscanln(oneByteReader{stream}, &id, &address); err != nil {
		return
	}
	outside.mu.Lock()
	host := outside.hosts[id]
	outside.mu.Unlock()
	conn, err := host.DialContext(context.Background(), "tcp", address)
	if err != nil {
		return // the other end sees the stream end, as for a refused connection
	}
	relay(stream, conn)
}

// oneByteReader reads one byte at a time, so that nothing after a message is lost.
type oneByteReader struct{ io.Reader }

func (r oneByteReader) Read(p []byte) (int, error) { return r.Reader.Read(p[:min(1, len(p))]) }

// relay copies both ways until both directions are done, and closes them.
func relay(a, b net.Conn) {
	var both sync.WaitGroup
	for _, way := range [][2]net.Conn{{a, b}, {b, a}} {
		both.Go(func() {
			_, _ = io.Copy(way[0], way[1])
			_ = way[0].Close()
		})
	}
	both.Wait()
}

// serveOutside runs the programs of a guest until the channel closes.
func serveOutside(ctx context.Context, line io.ReadWriteCloser) {
	session, err := yamux.Server(line, channelConfig())
	if err != nil {
		return
	}
	defer context.AfterFunc(ctx, func() { _ = session.Close() })()
	for {
		stream, err := session.Accept()
		if err != nil {
			return
		}
		go func() {
			defer func() { _ = stream.Close() }()
			var e outsideProgram
			responses := gob.NewEncoder(stream)
			if err := gob.NewDecoder(stream).Decode(&e); err != nil {
				return
			}
			_ = responses.Encode(e.run(ctx, stream, &outputSender{responses}, session))
		}()
	}
}

// run runs the program outside the guest, and kills it when the guest closes its stream.
func (e outsideProgram) run(ctx context.Context, stream io.Reader, text io.Writer,
	session *yamux.Session,
) outsideMessage {
	proxy, err := startProxy(func() (net.Conn, error) { return session.Open() }, e.Host)
	if err != nil {
		return outsideMessage{Problem: err.Error()}
	}
	defer func() { _ = proxy.Close() }()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		_, _ = io.Copy(io.Discard, stream)
		cancel()
	}()
	cmd := exec.CommandContext(ctx, e.Argv[0], e.Argv[1:]...)
	cmd.Dir = e.Dir
	for _, v := range e.Env {
		if name, _, _ := strings.Cut(v, "="); name != "TMPDIR" && name != guestVariable {
			cmd.Env = append(cmd.Env, v)
		}
	}
	cmd.Env = append(cmd.Env, "HTTPS_PROXY="+proxy.url, "TMPDIR="+os.TempDir())
	cmd.Stdout, cmd.Stderr = text, text
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	cmd.Cancel = func() error { return syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) }
	err = cmd.Run()
	exit, ended := errors.AsType[*exec.ExitError](err)
	switch {
	case err == nil:
		return outsideMessage{Ended: true}
	case ended && exit.Exited():
		return outsideMessage{Ended: true, Status: exit.ExitCode()}
	}
	return outsideMessage{Problem: err.Error()}
}

// outputSender sends the output of a program. It is a pointer, so that both outputs share one pipe.
type outputSender struct{ responses *gob.Encoder }

func (o *outputSender) Write(p []byte) (int, error) {
	return len(p), o.responses.Encode(outsideMessage{Output: p})
}
