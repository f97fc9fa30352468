package director

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// directorPort is where the agents of the lab listen.
const directorPort = 8443

// Agent holds the settings that the directors of one network share.
type Agent struct {
	// Binary is the lvs-agent that runs.
	Binary string
	// Dir has a subdirectory for each director's configuration, state and logs.
	Dir string
	// CA signs the certificates, and Token authenticates clients.
	CA    *lab.CA
	Token string
	// Options is appended to agent.hcl.
	Options string
	// Readers lets the directors read each other, as lvs-agent init does.
	Readers bool
}

// Director is an lvs-agent on a lab host, installed as in production: with an agent.hcl, a certificate, a token and a
// persistent state directory.
type Director struct {
	Host     *lab.Host
	Endpoint string

	agent  Agent
	dir    string
	client *http.Client

	process *exec.Cmd
	exited  chan struct{} // closed when process exits
	err     error         // error of the process
	// pid is the current process ID, which changes with an upgrade.
	pid int
}

// Install writes the agent's files on the host. address is where clients reach it. Start runs the agent.
func (a Agent) Install(h *lab.Host, address netip.Addr) (*Director, error) {
	config, endpoint, err := a.WriteFiles(h.Name(), address)
	if err != nil {
		return nil, err
	}
	return &Director{Host: h, Endpoint: endpoint, agent: a, dir: filepath.Dir(config), client: a.CA.Client(h)}, nil
}

// WriteFiles writes the agent's files for a director of that name, and returns the path of its agent.hcl and its endpoint.
func (a Agent) WriteFiles(name string, address netip.Addr) (config, endpoint string, err error) {
	dir := filepath.Join(a.Dir, name)
	if err := os.MkdirAll(filepath.Join(dir, "state"), 0o700); err != nil {
		return "", "", fmt.Errorf("install an agent on %s: %w", name, err)
	}
	cert, key, err := a.CA.Issue(name, address)
	if err != nil {
		return "", "", err
	}
	listen, clientCA, clients := netip.AddrPortFrom(address, directorPort), "", ""
	if a.Readers {
		clientCA, err = fmt.Sprintf("  client_ca_file = %q\n", a.CA.File()), a.issueReader(filepath.Dir(cert))
		clients = "  clients = { terraform = \"write\" }\n"
	}
	if err != nil {
		return "", "", err
	}
	files := map[string]string{
		"tokens": fmt.Sprintf("lab write sha256:%x\n", sha256.Sum256([]byte(a.Token))),
		"agent.hcl": fmt.Sprintf("listen = %q\nname = %q\nstate_dir = %q\ntls {\n  cert_file = %q\n  key_file = "+
			"%q\n%s}\nauth {\n  token_file = %q\n%s}\n%s\n",
			listen, name, filepath.Join(dir, "state"), cert, key, clientCA, filepath.Join(dir, "tokens"), clients, a.Options),
	}
	for file, text := range files {
		if err := os.WriteFile(filepath.Join(dir, file), []byte(text), 0o600); err != nil {
			return "", "", fmt.Errorf("install an agent on %s: %w", name, err)
		}
	}
	return filepath.Join(dir, "agent.hcl"), "https://" + listen.String(), nil
}

// issueReader writes the certificate with which a director reads the others, and its key, to reader.pem.
func (a Agent) issueReader(dir string) error {
	certFile, keyFile, err := a.CA.Issue("lvs-agent-reader")
	if err != nil {
		return err
	}
	cert, certErr := os.ReadFile(certFile)
	key, keyErr := os.ReadFile(keyFile)
	return errors.Join(certErr, keyErr, os.WriteFile(filepath.Join(dir, "reader.pem"), append(cert, key...), 0o600))
}

// Start runs the agent and returns when it is ready.
func (d *Director) Start(ctx context.Context) error {
	// A file instead of a pipe, because the process after an upgrade keeps writing to it.
	log, err := os.OpenFile(d.logFile(), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	if err != nil {
		return fmt.Errorf("start the agent of %s: %w", d.Host.Name(), err)
	}
	d.process = d.Host.Command(context.WithoutCancel(ctx), d.agent.Binary, "run", "--config", d.configFile())
	d.process.Stdout, d.process.Stderr = log, log
	err = d.process.Start()
	if err = errors.Join(err, log.Close()); err != nil {
		return fmt.Errorf("start the agent of %s: %w", d.Host.Name(), err)
	}
	d.pid = d.process.Process.Pid
	d.exited = make(chan struct{})
	go func(process *exec.Cmd, exited chan struct{}) {
		d.err = process.Wait()
		close(exited)
	}(d.process, d.exited)
	for {
		if status, _, err := d.Call(ctx, http.MethodGet, "/readyz", ""); err == nil && status == http.StatusOK {
			return nil
		}
		select {
		case <-d.exited:
			return fmt.Errorf("the agent of %s ended: %w\n%s", d.Host.Name(), d.err, d.Log())
		case <-ctx.Done():
			return errors.Join(fmt.Errorf("the agent of %s is not ready: %w\n%s", d.Host.Name(), context.Cause(ctx),
				d.Log()), d.Kill())
		case <-time.After(lab.PollInterval()):
		}
	}
}

// Upgrade replaces the running agent by a new process (lvs-agent upgrade).
func (d *Director) Upgrade(ctx context.Context) error {
	output, err := d.Host.Output(ctx, d.agent.Binary, "upgrade", "--config", d.configFile())
	if err != nil {
		return err
	}
	before := d.pid
	if _, err := fmt.Sscanf(output[strings.LastIndex(output, "process"):], "process %d", &d.pid); err != nil {
		return fmt.Errorf("upgrade the agent of %s, which said %q: %w", d.Host.Name(), output, err)
	}
	return awaitExit(ctx, before)
}

// awaitExit waits for a process to exit.
func awaitExit(ctx context.Context, pid int) error {
	for isRunning(pid) {
		select {
		case <-ctx.Done():
			return fmt.Errorf("process %d does not end: %w", pid, context.Cause(ctx))
		case <-time.After(10 * time.Millisecond):
		}
	}
	return nil
}

// isRunning reports whether a process exists. A zombie does not count.
func isRunning(pid int) bool {
	stat, err := os.ReadFile(fmt.Sprintf("/proc/%d/stat", pid))
	_, state, _ := strings.Cut(string(stat), ") ")
	return err == nil && !strings.HasPrefix(state, "Z")
}

// StateDir returns the agent's state_dir.
func (d *Director) StateDir() string { return filepath.Join(d.dir, "state") }

func (d *Director) configFile() string { return filepath.Join(d.dir, "agent.hcl") }
func (d *Director) logFile() string    { return filepath.Join(d.dir, "log") }

// Kill sends SIGKILL to the agent, to simulate a crash.
func (d *Director) Kill() error { return d.signal(syscall.SIGKILL) }

// Stop sends SIGTERM to the agent and waits for it to exit.
func (d *Director) Stop() error {
	if err := d.signal(syscall.SIGTERM); err != nil {
		return err
	}
	if d.err != nil {
		return fmt.Errorf("the agent of %s did not end well: %w\n%s", d.Host.Name(), d.err, d.Log())
	}
	return nil
}

func (d *Director) signal(s syscall.Signal) error {
	if d.process == nil {
		return nil
	}
	send := d.process.Process.Signal // after that, the PID may be reused
	if d.pid != d.process.Process.Pid {
		send = func(os.Signal) error { return syscall.Kill(d.pid, s) }
	}
	if err := send(s); err != nil && !errors.Is(err, os.ErrProcessDone) && !errors.Is(err, syscall.ESRCH) {
		return fmt.Errorf("%s to the agent of %s: %w", s, d.Host.Name(), err)
	}
	<-d.exited
	if d.pid != d.process.Process.Pid {
		if err := awaitExit(context.Background(), d.pid); err != nil {
			return err
		}
	}
	d.process = nil
	return nil
}

// PID returns the ID of the running process, which leads its own process group, or 0.
func (d *Director) PID() int {
	if d.process == nil {
		return 0
	}
	return d.pid
}

// Log returns everything that the agent has logged, over all restarts.
func (d *Director) Log() string {
	text, err := os.ReadFile(d.logFile())
	if err != nil {
		return err.Error()
	}
	return string(text)
}

// Call sends a request to the API from the director's own host and returns the response.
func (d *Director) Call(ctx context.Context, method, path, body string) (status int, response string, err error) {
	return d.CallAs(ctx, d.agent.Token, method, path, body)
}

// From returns a handle whose API calls come from another host instead of the director itself.
func (d *Director) From(h *lab.Host) *Director {
	return &Director{Host: d.Host, Endpoint: d.Endpoint, agent: d.agent, dir: d.dir, client: d.agent.CA.Client(h)}
}

// CallAs is Call with another token.
func (d *Director) CallAs(ctx context.Context,
	token, method, path, body string,
) (status int, reply string, err error) {
	r, err := http.NewRequestWithContext(ctx, method, d.Endpoint+path, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	r.Header.Set("Authorization", "Bearer "+token)

	// A failover waits for connection sync and then for its confirmation, which together can exceed the usual timeout.
	client := *d.client
	if method == http.MethodPost && strings.HasSuffix(path, "/failover") {
		client.Timeout *= 2
	}

	response, err := client.Do(r)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = response.Body.Close() }()
	data, err := io.ReadAll(response.Body)
	return response.StatusCode, string(data), err
}

// Metric returns the value of a metric without labels, as it appears on /metrics.
func (d *Director) Metric(ctx context.Context, name string) (string, error) {
	_, text, err := d.Call(ctx, http.MethodGet, "/metrics", "")
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(text) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strings.TrimSpace(value), nil
		}
	}
	return "", fmt.Errorf("%s has no metric %s", d.Host.Name(), name)
}

// Table returns the kernel's IPVS table as sorted ipvsadm commands.
func (d *Director) Table(ctx context.Context) (string, error) {
	var text []byte
	// Tests poll this, and in a guest the `ip netns exec` of Host.Output costs more than ipvsadm.
	err := d.Host.Do(func() (err error) {
		text, err = exec.CommandContext(ctx, "ipvsadm", "-Sn").Output()
		return err
	})
	if err != nil {
		return "", fmt.Errorf("%s: ipvsadm -Sn: %w", d.Host.Name(), err)
	}
	lines := strings.SplitAfter(string(text), "\n")
	slices.Sort(lines) // the kernel lists by hash
	return strings.Join(lines, ""), nil
}
