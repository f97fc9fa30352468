package connsync

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// moving returns two directors in a planned move, and a function that makes the first forward a SYN.
func moving(t *testing.T) (active, successor *host, forward func(n int)) {
	active = serving(t, 0)
	successor = active.lan.start(t)
	time.Sleep(Discovery)
	time.Sleep(active.expectMove())
	var report func(Opening)
	active.lan.locked(func() { report = active.watcher })
	return active, successor, func(n int) {
		e := entry(n, "")
		report(Opening{e.Client, e.Virtual, Destination{Server: e.Server}})
	}
}

func TestLostReportsAreRepeated(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stops        bool
		opened, want int
	}{
		"failover":  {false, 30, 30},
		"stop":      {true, 30, 30},
		"SYN flood": {true, 3 * maxRepeated, maxRepeated},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				active, successor, forward := moving(t)
				active.lan.locked(func() { successor.unplugged = true })
				for n := range c.opened {
					forward(n)
				}
				time.AfterFunc(time.Second, func() { active.lan.locked(func() { successor.unplugged = false }) })
				began := time.Now()
				if c.stops {
					active.stop()
				} else {
					time.Sleep(time.Second + 2*repeatInterval)
				}
				if took := time.Since(began); took > repeatFor+repeatInterval {
					t.Errorf("it took %s", took)
				}
				successor.wantOpen(t, c.want)
			})
		})
	}
}

func TestRepeatsEndWithNewerState(t *testing.T) {
	t.Parallel()
	elsewhere := entry(1, "SYN_RECV")
	elsewhere.Server = netip.MustParseAddrPort("192.0.2.22:80")
	for name, newer := range map[string]record{
		"established": open(1), "closed": closed(1), "another server": recordOf(elsewhere, Destination{Server: elsewhere.Server}),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				active, successor, forward := moving(t)
				forward(1)
				time.AfterFunc(repeatInterval/2, func() { active.report(newer) })
				began := time.Now()
				if active.stop(); time.Since(began) > repeatInterval {
					t.Errorf("the stop took %s", time.Since(began))
				}
				active.lan.locked(func() {
					if got := successor.kernel[newer.key()]; !slices.Equal(got, newer) {
						t.Errorf("the successor has %q, want %q", got, newer)
					}
				})
			})
		})
	}
}

func TestQueuedPacketsAreReadAfterTheContextIsDone(t *testing.T) {
	t.Parallel()
	fds, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_DGRAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	from, to := os.NewFile(uintptr(fds[0]), "from"), os.NewFile(uintptr(fds[1]), "to")
	defer func() { _ = errors.Join(from.Close(), to.Close()) }()
	send := func(s string) {
		if _, err := from.WriteString(s); err != nil {
			t.Error(err)
		}
	}
	for _, s := range []string{"a", "b", "c"} {
		send(s)
	}
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	got := ""
	err = receiveAll(ctx, to, func(datagram []byte, _ rawsys.Origin) {
		if got += string(datagram); got == "a" {
			cancel()
			_ = to.SetReadDeadline(time.Now()) // receive does so a moment later
		} else {
			send("late") // steady traffic must not prolong the stop
		}
	})
	if got != "abc" || !errors.Is(err, context.Canceled) {
		t.Errorf("read %q: %v", got, err)
	}
}
