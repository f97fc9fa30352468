package sandbox

import (
	"context"
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"runtime"
	"sync"

	"golang.org/x/sys/unix"
)

// SupervisorArgument is the first argument of a supervisor process.
const SupervisorArgument = "keep-programs"

// IsSupervisor reports whether this process was started as a supervisor. Then main has to call Supervise and nothing
// else.
func IsSupervisor(arguments []string) bool {
	return len(arguments) == 2 && arguments[1] == SupervisorArgument || isHostSupervisor(arguments)
}

// supervisorProcess is the process between the agent and its programs. It has the same user and privileges as the programs,
// so they gain nothing by compromising it.
type supervisorProcess struct {
	responses struct {
		sync.Mutex
		io.Writer
	}
	jobs chan func()
	// leaders maps each started process to its run until it is reaped. Only jobs access it.
	leaders map[int]uint64
}

// Supervise runs the programs that the agent requests, until the agent closes the connection or dies. Then it kills all
// programs and returns. In the transient unit of a hook, the connection is the socket in the arguments of the process.
func Supervise(requests io.Reader, responses io.Writer) error {
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("become the subreaper of orphaned processes: %w", err)
	}

	if isHostSupervisor(os.Args) {
		return superviseOnHost(os.Args[2])
	}

	// Signals are ignored, because a service manager may send them to all processes of the agent, and this one must exit
	// after the agent. They are caught rather than set to SIG_IGN, which programs would inherit.
	caught := make(chan os.Signal, 1)
	signal.Notify(caught, unix.SIGHUP, unix.SIGINT, unix.SIGTERM, unix.SIGPIPE)
	defer signal.Stop(caught)

	// OOMScoreAdjust= may protect the agent when memory runs out. That must not apply to programs.
	_ = os.WriteFile("/proc/self/oom_score_adj", []byte("0"), 0)

	// Programs run as the same user. Without this they could control this process by ptrace, or use its connection
	// through /proc/PID/fd.
	if err := unix.Prctl(unix.PR_SET_DUMPABLE, 0, 0, 0, 0); err != nil {
		return fmt.Errorf("protect this process from its programs: %w", err)
	}

	unix.Umask(0o022) // the agent's umask protects secrets, but files of scripts are for others to read

	runtime.GOMAXPROCS(1) // threads count toward the process limit of programs
	killStrays()

	k := &supervisorProcess{jobs: make(chan func()), leaders: map[int]uint64{}}
	k.responses.Writer = responses
	go k.runJobs()

	all, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	defer func() {
		cancel()
		running.Wait()
	}()
	return k.serve(all, requests, &running)
}

// serve handles requests until the connection is closed.
func (s *supervisorProcess) serve(all context.Context, requests io.Reader, running *sync.WaitGroup) error {
	var mu sync.Mutex
	ends := map[uint64]context.CancelFunc{}

	decoder := jsontext.NewDecoder(requests)
	for {
		var r request
		if err := json.UnmarshalDecode(decoder, &r); errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return fmt.Errorf("read the agent's request: %w", err)
		}

		mu.Lock()
		end, known := ends[r.Run]
		mu.Unlock()

		switch {
		case known:
			end()
		case r.End: // the program has already exited
		case r.CheckOnly:
			running.Go(func() { s.reply(checkStart(r)) }) // in a goroutine, because a disk may hang
		default:
			ctx, end := context.WithCancel(all)
			mu.Lock()
			ends[r.Run] = end
			mu.Unlock()

			running.Go(func() {
				defer end()
				a := s.run(ctx, r)
				mu.Lock()
				delete(ends, r.Run)
				mu.Unlock()
				s.reply(a)
			})
		}
	}
}

// runJobs runs jobs sequentially. Its thread lives as long as the process, because the kernel kills a leader when the thread
// that started it exits (PR_SET_PDEATHSIG).
func (s *supervisorProcess) runJobs() {
	runtime.LockOSThread()
	for job := range s.jobs {
		job()
	}
}

// runJob runs a job and waits for it.
func (s *supervisorProcess) runJob(job func()) {
	done := make(chan struct{})
	s.jobs <- func() {
		job()
		close(done)
	}
	<-done
}

// run runs a program until it exits or ctx is canceled, and returns when none of its processes remains.
func (s *supervisorProcess) run(ctx context.Context, r request) response {
	out, err := newOutputPipe()
	if err != nil {
		return r.unstarted(err)
	}
	defer out.close()

	leader, err := s.startLeader(ctx, r, out.writer)
	if err != nil {
		return r.unstarted(err)
	}
	defer context.AfterFunc(ctx, func() { _ = leader.Kill() })()

	awaitExit(leader.Pid)
	var leftovers, daemons []string
	s.runJob(func() { leftovers, daemons = s.leftovers(r.Run) })

	// Kill the other processes of its group, whose id cannot be reused before the leader is reaped.
	_ = unix.Kill(-leader.Pid, unix.SIGKILL)
	s.killLeftovers(r.Run)
	err = reap(leader)
	s.runJob(func() { delete(s.leaders, leader.Pid) })
	out.finish()

	if err != nil && ctx.Err() != nil {
		return response{Run: r.Run, Unstarted: "it was terminated", Line: out.line()}
	}
	a := r.ended(err, &out.output)
	a.Daemons = daemons
	if r.TellLeftovers {
		a.Leftovers = leftovers
	}
	return a
}

// startLeader starts the first process of a run.
func (s *supervisorProcess) startLeader(ctx context.Context, r request, out *os.File) (leader *os.Process, err error) {
	in, err := r.openInput()
	if err != nil {
		return nil, err
	}
	defer func() { _ = in.Close() }()

	files := []*os.File{in, out, out}
	if r.Content != "" {
		script, err := sealedFile(r.Content)
		if err != nil {
			return nil, err
		}
		defer func() { _ = script.Close() }()
		files = append(files, script) // at inlineDescriptor
	}

	s.runJob(func() {
		if err = ctx.Err(); err != nil {
			return // canceled while it waited for other jobs
		}
		if leader, err = r.start(files); err == nil {
			s.leaders[leader.Pid] = r.Run
		}
	})
	return leader, err
}

// awaitExit returns when a child has died, without reaping it. It does not block a thread, because threads count
// towards the user's processes.
func awaitExit(pid int) {
	if fd, err := unix.PidfdOpen(pid, 0); err == nil {
		_ = unix.SetNonblock(fd, true) // so that Go's poller waits for it, and no thread
		file := os.NewFile(uintptr(fd), "pidfd")
		defer func() { _ = file.Close() }()
		if conn, err := file.SyscallConn(); err == nil && conn.Read(hasExited) == nil {
			return
		}
	}

	for errors.Is(unix.Waitid(unix.P_PID, pid, nil, unix.WEXITED|unix.WNOWAIT, nil), unix.EINTR) {
		continue
	}
}

// hasExited reports whether the process of a pidfd has exited.
func hasExited(pidfd uintptr) bool {
	n, err := unix.Poll([]unix.PollFd{{Fd: int32(pidfd), Events: unix.POLLIN}}, 0)
	return n > 0 && err == nil
}

func (s *supervisorProcess) reply(a response) {
	text, err := json.Marshal(a)
	if err != nil {
		text, _ = json.Marshal(response{Run: a.Run, Unstarted: err.Error()})
	}

	s.responses.Lock()
	defer s.responses.Unlock()
	_, _ = s.responses.Write(append(text, '\n')) // if this fails, the agent has exited
}
