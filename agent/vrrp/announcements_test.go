package vrrp

import (
	"errors"
	"net/netip"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// fakeAnnouncements implements Announcements with the addresses that the test sends.
type fakeAnnouncements chan netip.Addr

func (t fakeAnnouncements) Next() (netip.Addr, error) {
	if a, more := <-t; more {
		return a, nil
	}
	return netip.Addr{}, os.ErrClosed
}

func (t fakeAnnouncements) Close() error { close(t); return nil }

func TestAnnouncementListener_WaitsForAllAddressesUpToALimit(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		source := make(fakeAnnouncements)
		w, idle := newAnnouncementListener(source, kernelScheduler), newAnnouncementListener(make(fakeAnnouncements), kernelScheduler)
		one, two := addr("192.0.2.1"), addr("192.0.2.2")
		source <- one
		synctest.Wait()
		since, returned := kernelScheduler.Now(), false
		go func() {
			awaitAnnouncements(map[*announcementListener][]netip.Addr{w: {one, two}}, since)
			returned = true
		}()
		for _, a := range []netip.Addr{two, addr("192.0.2.3")} {
			source <- a
			synctest.Wait()
			if returned {
				t.Errorf("it took an announcement of before for one after it")
			}
		}
		source <- one
		synctest.Wait()
		if !returned {
			t.Error("all were announced, and it waits")
		}
		begun := time.Now()
		awaitAnnouncements(map[*announcementListener][]netip.Addr{w: {one}, idle: {two}}, kernelScheduler.Now()+time.Hour)
		if got := time.Since(begun); got != maxReleaseDelay {
			t.Errorf("it waited for %s, want %s", got, maxReleaseDelay)
		}
		if err := errors.Join(w.close(), idle.close()); err != nil {
			t.Error(err)
		}
	})
}

func TestVirtualRouter_58_KeepsAddressesUntilTheNewActiveRouterAnnouncesThem(t *testing.T) {
	t.Parallel()
	r := newLoopFixture()
	var err error
	if r.loop.Thread, err = realtime.NewThread(kernelScheduler); err != nil {
		t.Fatal(err)
	}
	r.router.desired.Store(&desired{addresses: []placedVIP{
		{iface: "eth0", prefix: netip.MustParsePrefix("192.0.2.100/24")},
		{iface: "eth2", prefix: netip.MustParsePrefix("198.51.100.1/26")},
		{iface: "eth3", prefix: netip.MustParsePrefix("203.0.113.1/32")}, // has no listener
	}})
	here, elsewhere := make(fakeAnnouncements), make(fakeAnnouncements)
	r.port.conn = &outbox{}
	r.router.interfaces = map[interfaceFamily]monitoredInterface{
		{"eth0", spec.IPv4}: {announcements: newAnnouncementListener(here, kernelScheduler)},
		{"eth2", spec.IPv4}: {announcements: newAnnouncementListener(elsewhere, kernelScheduler)},
	}
	now := kernelScheduler.Now()
	r.router.step(r.loop, now, election.Startup{})
	due, _ := r.router.machine.Deadline()
	r.router.step(r.loop, due, election.Timer{})
	if w := r.router.desired.Load(); !w.active || w.quiet {
		t.Fatalf("it did not become active: %+v", w)
	}
	r.receive(due+ms, datagramFrom(addr("192.0.2.12"), samplePacket()))
	here <- addr("192.0.2.100")
	here <- addr("192.0.2.1") // so that the one before was taken
	r.loop.RunPosted()
	if w := r.router.desired.Load(); !w.active || !w.quiet {
		t.Errorf("before it heard of the address on eth2 it wanted %+v", w)
	}
	elsewhere <- addr("198.51.100.1")
	r.loop.waiters.Wait() // until the announcements, or maxReleaseDelay
	r.loop.RunPosted()
	if w := r.router.desired.Load(); w.active {
		t.Errorf("the other router has the addresses, and it wants %+v", w)
	}
	for _, i := range r.router.interfaces {
		if err := i.announcements.close(); err != nil {
			t.Error(err)
		}
	}
	if err := r.loop.Close(); err != nil {
		t.Error(err)
	}
}
