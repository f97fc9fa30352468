package wiretest

import (
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestWire_44_45_ABackupNeitherRepliesForTheAddressNorTakesItsPackets(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := pair(t, n)
	client := n.Host(t, "client", "192.0.2.20/24")
	arping := func() string {
		t.Helper()
		// arping fails without a reply, and prints the sender of each one.
		out, _ := client.Output(t.Context(), "busybox", "arping", "-c", "3", "-w", "5", "-I", "eth0", "192.0.2.100")
		return strings.ToLower(out)
	}
	local := func(d *director) bool {
		t.Helper()
		out, err := d.host.Output(t.Context(), "ip", "route", "get", "192.0.2.100")
		if err != nil {
			t.Fatal(err)
		}
		return strings.Contains(out, "local ")
	}
	replies := arping()
	if active := hardwareAddress(t, d1.host).String(); !strings.Contains(replies, active) {
		t.Errorf("the active router (%s) does not answer:\n%s", active, replies)
	}
	if backup := hardwareAddress(t, d2.host).String(); strings.Contains(replies, backup) {
		t.Errorf("the backup (%s) answers:\n%s", backup, replies)
	}
	if !local(d1) || local(d2) {
		t.Errorf("the address is local on d1: %t, on d2: %t", local(d1), local(d2))
	}
}

// Only the active router replies to neighbor solicitations.
func TestWire_44_ABackupIgnoresNeighborSolicitations(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T, *lab.Network) (active, backup *director){
		"on the interface": func(t *testing.T, n *lab.Network) (active, backup *director) { return pairOf(t, n, inIPv6) },
		"with a virtual MAC": func(t *testing.T, n *lab.Network) (active, backup *director) {
			active, backup, _ = macPair(t, n, inIPv6)
			return active, backup
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			client := n.Host(t, "client", "2001:db8::20/64")
			seen := startCaptureOn(t, client)
			_, d2 := start(t, n)
			replies := func() []frame {
				return seen.since(0, func(f frame) bool {
					_, message, _ := f.icmp6(neighborAdvertisement)
					const solicited = 0x40 // RFC 4861 §4.4
					return announced("2001:db8::100")(f) && message[4]&solicited != 0
				})
			}
			for requests := 1; requests <= 3; requests++ {
				lab.Eventually(t, "somebody has answered", func() bool {
					// The client may learn the address from another message, and then sends no solicitation.
					output(t, client, "ip", "neigh", "flush", "dev", "eth0")
					output(t, client, "busybox", "ping", "-c", "1", "-W", "10", "2001:db8::100")
					return len(replies()) >= requests
				})
			}
			for _, f := range replies() {
				if backup := hardwareAddress(t, d2.host).String(); f.from() == backup {
					t.Errorf("the backup (%s) answers: %x", backup, f)
				}
			}
		})
	}
}

// After it was stopped, a process has to receive the others' adverts before it does anything.
func TestWire_74_BecomesABackupAfterTheProcessWasStopped(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		stopped func(d1, d2 *director) *director
		active  func(d1, d2 *director) *director // afterward
	}{
		"active": {first, second},
		"backup": {second, first},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := lab.Start(t)
			wire := startCapture(t, n)
			d1, d2 := pair(t, n)
			v := instance(150)
			v.Preempt = false // otherwise it would rightly preempt
			d1.set(web(v))
			stopped, active := tt.stopped(d1, d2), tt.active(d1, d2)
			became := stopped.status().BecameActive
			if err := stopped.cmd.Process.Signal(syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
			lab.Eventually(t, active.host.Name()+" is active", func() bool { return active.is(spec.InstanceActive) })
			stop := wire.mark()
			from := func(d *director) func(frame) bool {
				mac := hardwareAddress(t, d.host).String()
				return func(f frame) bool { return f.from() == mac }
			}
			theirs, own := from(active), from(stopped)
			adverts := func(f frame) bool { return isAdvert(f) && theirs(f) }
			lab.Eventually(t, "fifty intervals have passed", func() bool { return len(wire.since(stop, adverts)) >= 50 })
			mark := wire.mark()
			if err := stopped.cmd.Process.Signal(syscall.SIGCONT); err != nil {
				t.Fatal(err)
			}
			roles(t, active, stopped)
			lab.Eventually(t, "it has listened for a while", func() bool { return len(wire.since(mark, adverts)) >= 10 })
			resigns := advertFrom("192.0.2.11", priorityZero)
			if n := len(wire.since(mark, resigns)); (n > 0) != (stopped == d1) {
				t.Errorf("%d adverts have priority 0, which only the formerly active router sends", n)
			}
			claimsVIP := func(f frame) bool {
				return own(f) && (isAdvert(f) && !resigns(f) || garp(arpRequest, "192.0.2.100")(f) || garp(arpReply, "192.0.2.100")(f))
			}
			if all := wire.since(mark, claimsVIP); len(all) > 0 {
				t.Errorf("it came back as if it were active: %x", all)
			}
			if got := stopped.status(); got.BecameActive != became {
				t.Errorf("it became active: %+v", got)
			}
		})
	}
}

func first(d1, _ *director) *director  { return d1 }
func second(_, d2 *director) *director { return d2 }
