package sandbox

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// self is the running program, even if its file was replaced.
	self = "/proc/self/exe"
	// writeTimeout is how long the supervisor may take to read a request.
	writeTimeout = time.Second
	// endTimeout is how long the supervisor may take to kill a program. It is longer than killTimeout.
	endTimeout = 5 * time.Second
	// checkTimeout bounds a check, including the supervisor's startup on a busy host.
	checkTimeout = 20 * time.Second
)

// supervisor is the agent's side of the supervisor process.
//
// A run is in waiting from before its request until its response arrives or its caller gives up. Closing requests makes
// the process kill its programs and exit, so a retired supervisor does that only once waiting is empty. mu guards waiting
// and retired, and writing serializes the requests. err may be read only after ended is closed.
type supervisor struct {
	cmd   *exec.Cmd
	ended chan struct{} // closed when the process exits
	err   error         // why it exited

	writing  sync.Mutex
	requests *os.File

	mu      sync.Mutex
	waiting map[uint64]chan response
	retired bool // exits after the last program
}

// startSupervisor re-executes this binary with SupervisorArgument and the given privileges.
func startSupervisor(with rights) (*supervisor, error) {
	stdin, requests, err := os.Pipe()
	if err != nil {
		return nil, fmt.Errorf("start the program supervisor: %w", err)
	}
	defer func() { _ = stdin.Close() }()

	cmd := exec.Command(self, SupervisorArgument)
	cmd.Args[0] = os.Args[0]
	cmd.Dir = "/"
	cmd.Env = []string{searchPath}
	cmd.Stdin = stdin
	cmd.Stderr = os.Stderr
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true, Credential: with.as.credential(), AmbientCaps: with.capabilities.numbers()}

	responses, err := cmd.StdoutPipe()
	if err == nil {
		err = startConfined(cmd, with)
	}
	if err != nil {
		_ = requests.Close()
		if errors.Is(err, unix.EACCES) && with.as != nil {
			return nil, fmt.Errorf(
				"%s, the user that runs scripts, cannot execute the agent's binary: chmod 0755 it",
				with.as.name,
			)
		}
		return nil, fmt.Errorf("start the program supervisor: %w", err)
	}

	k := &supervisor{cmd: cmd, requests: requests, ended: make(chan struct{}), waiting: map[uint64]chan response{}}
	go k.readResponses(responses)
	return k, nil
}

// readResponses passes responses to their callers until the process exits.
func (s *supervisor) readResponses(responses io.Reader) {
	decoder := jsontext.NewDecoder(responses)
	var broken error
	for {
		var a response
		if err := json.UnmarshalDecode(decoder, &a); err != nil {
			if !errors.Is(err, io.EOF) {
				broken = err
			}
			break
		}

		s.mu.Lock()
		if waits, ok := s.waiting[a.Run]; ok {
			waits <- a
			delete(s.waiting, a.Run)
		}
		s.mu.Unlock()
	}

	if broken != nil {
		_ = s.cmd.Process.Kill() // its responses cannot be understood
	}
	_ = s.cmd.Wait() // ProcessState has the same information

	s.err = fmt.Errorf("the program supervisor exited: %s", s.cmd.ProcessState)
	if broken != nil {
		s.err = fmt.Errorf("the program supervisor was terminated: its response: %w", broken)
	}
	close(s.ended)
}

// failure returns why the process exited, or nil.
func (s *supervisor) failure() error {
	select {
	case <-s.ended:
		return s.err
	default:
		return nil
	}
}

// run runs a program until it exits or ctx is canceled.
func (s *supervisor) run(ctx context.Context, r request) (response, error) {
	replies := make(chan response, 1)
	s.mu.Lock()
	s.waiting[r.Run] = replies
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.waiting, r.Run)
		s.endRetired()
	}()

	if err := s.send(r); err != nil {
		return response{}, err
	}
	select {
	case a := <-replies:
		return a, nil
	case <-s.ended:
		return response{}, s.err
	case <-ctx.Done():
	}

	// The run is canceled. Its response still matters, because it has the program's last line.
	if err := s.send(request{Run: r.Run, End: true}); err != nil {
		return response{}, err
	}
	late := time.NewTimer(endTimeout)
	defer late.Stop()
	select {
	case a := <-replies:
		return a, nil
	case <-s.ended:
		return response{}, s.err
	case <-late.C:
		_ = s.cmd.Process.Kill() // the next program gets a new supervisor
		return response{}, context.Cause(ctx)
	}
}

// send sends a request. It kills a supervisor that does not read it.
func (s *supervisor) send(r request) error {
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}

	s.writing.Lock()
	defer s.writing.Unlock()
	err = s.requests.SetWriteDeadline(time.Now().Add(writeTimeout))
	if err == nil {
		_, err = s.requests.Write(append(text, '\n'))
	}
	if err != nil {
		_ = s.cmd.Process.Kill()
		return fmt.Errorf("send a request to the program supervisor: %w", err)
	}
	return nil
}

// retire stops the supervisor as soon as no program runs.
func (s *supervisor) retire() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.retired = true
	s.endRetired()
}

func (s *supervisor) endRetired() {
	if s.retired && len(s.waiting) == 0 {
		_ = s.requests.Close()
	}
}

// close stops the supervisor and all programs.
func (s *supervisor) close() {
	_ = s.requests.Close()
	select {
	case <-s.ended:
	case <-time.After(endTimeout):
		_ = s.cmd.Process.Kill()
		<-s.ended
	}
}
