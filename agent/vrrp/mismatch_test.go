package vrrp

import (
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMismatch_DropsBecauseOfConfigurationAreCounted(t *testing.T) {
	t.Parallel()
	got := map[packet.DropReason]Mismatch{}
	for _, reason := range dropReasons() {
		if o := mismatchOf(reason); o != "" {
			got[reason] = o
		}
	}
	want := map[packet.DropReason]Mismatch{
		packet.DropForeign:        MismatchVirtualRouterID,
		packet.DropVersion:        MismatchVersion,
		packet.DropAuthentication: MismatchAuthentication,
		packet.DropInterval:       MismatchInterval,
		packet.DropOwner:          MismatchTwoOwners,
		packet.DropTTL:            MismatchTTL,
		packet.DropDestination:    MismatchDestination,
		packet.DropOwn:            MismatchOwnAddress,
		packet.DropPeer:           MismatchPeer,
		packet.DropChecksum:       MismatchChecksum,
		packet.DropCount:          MismatchNoAddress,
		packet.DropAddress:        MismatchFirstAddress,
		packet.DropHMACMissing:    MismatchHMACMissing,
		packet.DropHMACKey:        MismatchHMACKey,
		packet.DropHMACClock:      MismatchHMACClock,
		packet.DropHMACReplay:     MismatchHMACReplay,
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	for _, o := range allMismatches() {
		if o.remedy() == "" {
			t.Errorf("nobody is told how to mend %s", o)
		}
	}
	var counts mismatchCounts
	counts.add(MismatchVersion)
	counts.add(mismatchOf(packet.DropLength))
	if diff := cmp.Diff(map[string]uint64{"version": 1}, counts.counts()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// A router that uses checksums with a pseudo-header may drop ours, unless we do the same.
func TestMismatch_9_WarnsOfPseudoHeaderChecksumsUnlessWeSendThem(t *testing.T) {
	t.Parallel()
	advert := packet.AppendDatagram(
		nil,
		addr("192.0.2.12"),
		packet.MulticastGroup(spec.IPv4),
		255,
		samplePacket(),
		packet.ChecksumPseudoHeader,
	)
	for compatibility, warns := range map[spec.ChecksumCompatibility]bool{spec.ChecksumRFC9568: true, spec.ChecksumRFC5798: false} {
		r := wired("192.0.2.11", func(v *spec.VRRPInstance) { v.ChecksumCompatibility = compatibility })
		<-r.notes // the change to backup
		r.receive(second, advert)
		if got := r.router.mismatches.counts()[string(MismatchPseudoHeader)]; got != 1 {
			t.Errorf("%s: counted %d times", compatibility, got)
		}
		entry := <-r.notes
		reported := entry.level == slog.LevelWarn && strings.Contains(fmt.Sprint(entry.attrs), "rfc5798")
		shown := slices.ContainsFunc(r.router.mismatches.warnings(2*second).Strings(), func(w string) bool {
			return strings.Contains(w, `set checksum_compatibility = "rfc5798"`)
		})
		if reported != warns || shown != warns {
			t.Errorf("%s: logged %s %v, shown: %t", compatibility, entry.level, entry.attrs, shown)
		}
		if got := r.router.mismatches.warnings(second + warningLifetime).Strings(); got != nil {
			t.Errorf("%s: still shown when it is over: %q", compatibility, got)
		}
	}
}

func TestMismatch_WarningClearsWhenTheConfigurationIsCorrected(t *testing.T) {
	t.Parallel()
	right := datagramFrom(addr("192.0.2.12"), samplePacket())
	other := samplePacket()
	other.Addresses = other.Addresses[:1]
	wrong := datagramFrom(addr("192.0.2.12"), other)
	r := newLoopFixture()
	warns := func(want string) {
		t.Helper()
		if got := strings.Join(
			r.router.status(kernelScheduler.Now()).Warnings,
			"\n",
		); want == "" && got != "" ||
			!strings.Contains(got, want) {
			t.Errorf("warns of %q, want %q", got, want)
		}
	}
	now := kernelScheduler.Now()
	r.receive(now, wrong)
	warns("address_list (192.0.2.12): another router")
	r.receive(now+1, datagramFrom(addr("192.0.2.13"), samplePacket()))
	warns("address_list (192.0.2.12)")
	r.receive(now+2, right)
	warns("")
	r.receive(now+3, wrong)
	changed := own(100)
	changed.Interval *= 2
	r.configure(changed)
	warns("")
}

// discard is a Conn that sends nowhere.
type discard struct{ silence }

func (discard) Send([]byte) error { return nil }

// Backups get new addresses first, and reject the holder's adverts until it has them too.
func TestMismatch_RenumberingLeavesNoWarning(t *testing.T) {
	t.Parallel()
	f := newLoopFixture()
	f.port.conn = discard{}
	r, now := f.router, kernelScheduler.Now()

	r.machine.Step(now, election.Fault{})
	r.machine.Step(now, election.Resume{})
	r.machine.Step(now, election.Startup{})
	r.reception.standing = standing{state: spec.InstanceActive, priority: 100, holds: true}

	isBlockedAfterRelay := func(date time.Duration) bool {
		r.relay(f.loop, date, spec.ElectionState{State: spec.InstanceBackup, Source: addr("192.0.2.12"), Priority: 50,
			Interval: spec.Duration(second), AdvertOverdue: true, AdvertsBlocked: true})
		return r.reception.isBlocked(kernelScheduler.Now())
	}
	if r.machine.State() != spec.InstanceActive || !isBlockedAfterRelay(now) {
		t.Fatalf("want an active router whose adverts are blocked, got one in state %s", r.machine.State())
	}

	r.apply(f.loop, now, instanceInput{params: own(100), port: f.port, transport: f.transport,
		addresses: []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24")}})
	if deadline, _ := r.machine.Deadline(); deadline > now {
		t.Errorf("the backups keep their warning for %s", deadline-now)
	}
	if isBlockedAfterRelay(now + time.Millisecond) {
		t.Error("the holder warns of its former adverts")
	}
	if !isBlockedAfterRelay(now + 2*second) {
		t.Error("the holder does not warn that its new adverts are blocked")
	}
}

func TestClashThatHasEndedIsDatedAndExpires(t *testing.T) {
	t.Parallel()
	var c mismatchCounts
	c.warn(MismatchVirtualRouterID, netip.MustParseAddr("192.0.2.9"), second)
	c.warn(MismatchVersion, netip.MustParseAddr("192.0.2.9"), second)

	for silence, want := range map[time.Duration]bool{quietTime - 1: false, quietTime: true} {
		if w := c.warnings(second + silence)[0]; strings.Contains(w.Message, "last seen at") != want {
			t.Errorf("after %s, the warning is %q", silence, w)
		}
	}
	if got := c.warnings(second + clashLifetime); len(got) != 1 {
		t.Errorf("only the version should remain: %q", got.Strings())
	}
}
