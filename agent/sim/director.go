package sim

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// The API has loopback addresses, because the provider allows plain HTTP only there. Without TLS, directors have no
// credential for each other, so they reach the local listener, which needs none.
const (
	apiPort   = 8443
	localPort = 8444
)

var operator = netip.AddrFrom4([4]byte{127, 0, 0, 2})

// The service manager gives up on an evacuation, and on a stopping agent, after these times.
const (
	evacuationTimeout = 60 * time.Second
	stopTimeout       = 90 * time.Second
)

const agentConfig = `
name      = %q
listen    = %q
state_dir = %q
auth { token_file = %q }
scripts {
  directory    = "/run/scripts"
  allow_inline = true
}`

// director implements model.Director. It has what outlasts a reboot.
type director struct {
	// sameBoot is the boot ID of the next host, if only the agent restarts.
	sameBoot string
	// sameKernel, if set, is the kernel of the next host.
	sameKernel *kernel

	world  *world
	name   string
	number byte
	// running is nil while the power is off.
	running  atomic.Pointer[host]
	exited   sync.WaitGroup
	faults   sync.Map // the keys are the active kinds
	isolated atomic.Bool
	files    sync.Map // the keys are the paths that a script finds
	// mySQL, if set, responds to the checks of all local ports.
	mySQL atomic.Pointer[backend.Database]
	// program, if set, stands in for the program of every hook.
	program     atomic.Pointer[func(context.Context)]
	programRuns atomic.Int32
	// stalls makes the proxy respond to nothing. closedPort, if set, refuses the checks of one local port.
	stalls     atomic.Bool
	closedPort atomic.Int32
	// queuedSYNs have arrived since the director was paused. world.forwarding guards them.
	paused     atomic.Bool
	queuedSYNs []*connection
	// losesEth1 takes the carrier from that interface.
	losesEth1 atomic.Bool
	// rules is nil without a firewall.
	rules atomic.Pointer[firewall.Host]
}

func (d *director) api() netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, d.number}), apiPort)
}

// caller is the source of its requests to other directors.
func (d *director) caller() netip.Addr { return netip.AddrFrom4([4]byte{127, 0, 1, d.number}) }

func (d *director) stateDir() string { return filepath.Join(d.world.dir, d.name) }

func (d *director) has(kind edit.FaultKind) bool {
	_, active := d.faults.Load(kind)
	return active
}

func (d *director) online() bool { return d.reach() != nil }

// reach returns the running host if packets get there, or nil.
func (d *director) reach() *host {
	if d == nil || d.has(edit.Partition) || d.has(edit.Unplug) {
		return nil
	}
	return d.running.Load()
}

func (w *world) tokenFile() string { return filepath.Join(w.dir, "tokens") }

// writeTokens makes the name of each credential its secret.
func (w *world) writeTokens() error {
	var lines []byte
	for name, scope := range model.Scopes {
		lines = fmt.Appendln(lines, name, scope, tokenfile.Hash(string(name)))
	}
	return os.WriteFile(w.tokenFile(), lines, 0o600)
}

func (d *director) Boot(ctx context.Context) error {
	d.exited.Wait()
	d.world.note(d.name + " boots")
	d.world.databases.boot(d.name)
	for _, address := range []netip.Addr{d.api().Addr(), d.caller(), model.HostAddress(d.number)} {
		d.world.streams.Reset(address)
	}
	c, err := config.Parse("agent.hcl", fmt.Appendf(nil, agentConfig, d.name, d.api(), d.stateDir(), d.world.tokenFile()))
	if err := errors.Join(err, os.MkdirAll(d.stateDir(), 0o700)); err != nil {
		return err
	}
	h := newHost(d, slog.New(slog.NewTextHandler(d.world.log, nil)).With("name", d.name))
	a, err := daemon.NewSimulated(c, h.log, h)
	if err != nil {
		return err
	}
	h.agent = a
	ctx, h.stop = context.WithCancel(ctx)
	d.running.Store(h)
	d.exited.Go(func() { h.exit <- a.Run(ctx) })
	select {
	case <-a.Started():
		return nil
	case err := <-h.exit:
		return fmt.Errorf("the agent of %s did not start: %w", d.name, err)
	}
}

// ShutDown stops the units in the order of the service manager. The model boots every host again, so this is a reboot.
func (d *director) ShutDown() error {
	d.evacuate((*daemon.Agent).EvacuateForReboot)
	return d.stop()
}

// evacuate does the work of lvs-agent-shutdown.service. A shutdown continues whatever its result is.
func (d *director) evacuate(how func(*daemon.Agent, context.Context, func(string)) error) {
	ctx, cancel := context.WithTimeout(context.Background(), evacuationTimeout)
	defer cancel()

	d.world.note(d.name + " evacuates")
	err := how(d.running.Load().agent, ctx, func(line string) { d.world.note(d.name + " reports: " + line) })
	d.world.note(fmt.Sprint(d.name, " has evacuated: ", err))
}

// stop ends the agent, and then cuts the power.
func (d *director) stop() error {
	h := d.running.Load()
	d.world.note(d.name + " shuts down")
	h.stop()
	select {
	case err := <-h.exit:
		d.world.note(fmt.Sprint(d.name, " has exited: ", err))
	case <-time.After(stopTimeout):
		if !d.has(edit.DiskStall) { // no process exits during a write, so systemd gives up on it
			return fmt.Errorf("the agent of %s did not stop", d.name)
		}
	}
	return d.Crash()
}

// Crash disconnects the agent from its network and disk, so that its shutdown has no effect.
func (d *director) Crash() error {
	if h := d.running.Swap(nil); h != nil {
		d.world.note(d.name + " is off")
		h.powerOff()
	}
	return nil
}

func (d *director) EraseDisk() error {
	d.exited.Wait()
	return os.RemoveAll(d.stateDir())
}

func (d *director) SetFault(kind edit.FaultKind, active bool) error {
	if d.faults.Delete(kind); active {
		d.faults.Store(kind, true)
	}
	switch h := d.running.Load(); {
	case h == nil:
	case kind == edit.Unplug:
		h.links.carrierChanged()
	case kind == edit.ProxyDies && active:
		h.abort(netip.Addr.IsValid)
	case kind == edit.Freeze && active:
		go h.freeze()
	}
	return nil
}

func (d *director) Holds(vip netip.Addr) (bool, error) {
	h := d.running.Load()
	return h != nil && h.links.holds(vip), nil
}

func (d *director) Table() ([]string, error) {
	if h := d.running.Load(); h != nil {
		return h.kernel.rows(), nil
	}
	return nil, nil
}

func (d *director) Call(ctx context.Context, as model.Credential, method, path, body string, header http.Header) (int, string, error) {
	request, err := http.NewRequestWithContext(ctx, method, "http://"+d.api().String()+path, strings.NewReader(body))
	if err != nil {
		return 0, "", err
	}
	maps.Copy(request.Header, header)
	request.Header.Set("Authorization", "Bearer "+string(as))
	client := http.Client{Timeout: 2 * time.Minute, Transport: &http.Transport{
		DialContext: d.world.streams.Dialer(operator), DisableKeepAlives: true, DisableCompression: true,
	}}
	response, err := client.Do(request)
	if err != nil {
		return 0, "", err
	}
	text, err := io.ReadAll(response.Body)
	return response.StatusCode, string(text), errors.Join(err, response.Body.Close())
}
