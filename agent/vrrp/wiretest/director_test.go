package wiretest

import (
	"context"
	"encoding/json"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// director is a process on a host.
type director struct {
	t    *testing.T
	host *lab.Host
	dir  string

	cmd *exec.Cmd
	in  io.Writer
	out *json.Decoder
	log *lab.LogBuffer
}

// startDirector starts a director without instances.
func startDirector(t *testing.T, host *lab.Host) *director {
	t.Helper()
	d := &director{t: t, host: host, dir: t.TempDir(), log: &lab.LogBuffer{}}
	d.start()
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("log of %s:\n%s", host.Name(), d.log)
		}
	})
	return d
}

// start starts the process, perhaps again. Its directory remains.
func (d *director) start() {
	d.t.Helper()
	self, err := os.Executable()
	if err != nil {
		d.t.Fatal(err)
	}
	d.cmd = d.host.Command(context.WithoutCancel(d.t.Context()), self) // until the network is removed
	d.cmd.Env = append(os.Environ(), directorVariable+"="+d.dir)
	d.cmd.Stderr = d.log
	in, err := d.cmd.StdinPipe()
	if err != nil {
		d.t.Fatal(err)
	}
	out, err := d.cmd.StdoutPipe()
	if err != nil {
		d.t.Fatal(err)
	}
	if err := d.cmd.Start(); err != nil {
		d.t.Fatal(err)
	}
	d.in, d.out = in, json.NewDecoder(out)
}

func (d *director) call(q request) response {
	d.t.Helper()
	var a response
	line, err := spec.EncodeWithSecrets(q)
	if err == nil {
		_, err = d.in.Write(append(line, '\n'))
	}
	if err != nil {
		d.t.Fatalf("%s: %v", d.host.Name(), err)
	}
	if err := d.out.Decode(&a); err != nil {
		d.t.Fatalf("%s: %v", d.host.Name(), err)
	}
	return a
}

// set replaces the director's instances.
func (d *director) set(instances map[string]spec.VRRPInstance) {
	d.t.Helper()
	if a := d.call(request{Instances: instances}); a.Error != "" {
		d.t.Fatalf("%s: %s", d.host.Name(), a.Error)
	}
}

// status returns the status of the instance web.
func (d *director) status() spec.VRRPInstanceStatus {
	d.t.Helper()
	return d.call(request{}).Status["web"]
}

// kill sends SIGKILL.
func (d *director) kill() {
	d.t.Helper()
	if err := d.cmd.Process.Kill(); err != nil {
		d.t.Fatal(err)
	}
	_ = d.cmd.Wait() // reports that it was killed
}

// stop sends SIGTERM, like a service manager.
func (d *director) stop() {
	d.t.Helper()
	if err := d.cmd.Process.Signal(syscall.SIGTERM); err != nil {
		d.t.Fatal(err)
	}
	if err := d.cmd.Wait(); err != nil {
		d.t.Fatalf("%s: %v", d.host.Name(), err)
	}
}

const (
	virtual = "192.0.2.100/24"
	// interval is short to save time, and long enough for a busy host.
	interval = 100 * time.Millisecond
)

func instance(priority int) spec.VRRPInstance {
	v := spec.DefaultVRRPInstance()
	v.VirtualRouterID, v.Interface, v.Priority = 51, "eth0", priority
	v.AdvertisementInterval = spec.Duration(interval)
	v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix(virtual)}
	v.GARP.Delay, v.GARP.Repeat = spec.Duration(time.Second), 1
	return v
}

// announceOnce lets an instance announce its addresses at a takeover, and not again because announcements may get lost.
func announceOnce(v *spec.VRRPInstance) { v.GARP.Repeat = 0 }

// steady is an instance with a long interval: it keeps its state on a busy host.
func steady(priority int) spec.VRRPInstance {
	v := instance(priority)
	v.AdvertisementInterval = spec.Duration(time.Second)
	return v
}

func web(v spec.VRRPInstance) map[string]spec.VRRPInstance {
	return map[string]spec.VRRPInstance{"web": v}
}

func carries(t *testing.T, h *lab.Host, address string) bool {
	t.Helper()
	all, err := h.Addresses()
	if err != nil {
		t.Fatal(err)
	}
	return slices.Contains(all, netip.MustParsePrefix(address))
}

// is reports whether the director is in this state, and has the address only if it is active.
func (d *director) is(state spec.InstanceState) bool {
	d.t.Helper()
	return d.carriesAs(state, virtual)
}

// carriesAs is the same for another address.
func (d *director) carriesAs(state spec.InstanceState, address string) bool {
	d.t.Helper()
	return d.status().State == state && carries(d.t, d.host, address) == (state == spec.InstanceActive)
}

// roles waits until one director is active and the other a backup.
func roles(t *testing.T, active, backup *director) {
	t.Helper()
	lab.Eventually(t, active.host.Name()+" is active and "+backup.host.Name()+" is not", func() bool {
		return active.is(spec.InstanceActive) && backup.is(spec.InstanceBackup)
	})
}

// pair starts two directors and waits until the first one is active.
func pair(t *testing.T, n *lab.Network) (d1, d2 *director) {
	t.Helper()
	return pairOf(t, n, inIPv4)
}

// pairOf is pair for an address family.
func pairOf(t *testing.T, n *lab.Network, family func(*spec.VRRPInstance)) (d1, d2 *director) {
	t.Helper()
	d1 = startDirector(t, n.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"))
	d2 = startDirector(t, n.Host(t, "d2", "192.0.2.12/24", "2001:db8::12/64"))
	preferred, other := instance(150), instance(100)
	family(&preferred)
	family(&other)
	d1.set(web(preferred))
	d2.set(web(other))
	address := preferred.VirtualAddresses[len(preferred.VirtualAddresses)-1].String()
	lab.Eventually(t, "d1 is active and d2 is not", func() bool {
		return d1.carriesAs(spec.InstanceActive, address) && d2.carriesAs(spec.InstanceBackup, address)
	})
	return d1, d2
}
