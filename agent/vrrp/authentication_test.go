package vrrp

import (
	"bytes"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func hmacOf(mode spec.HMACMode, letter string) *spec.AuthHMAC {
	a := spec.DefaultAuthHMAC()
	a.Mode, a.ActiveKey, a.Keys = mode, 1, map[string]*spec.HMACKey{"1": {Secret: spec.Secret(strings.Repeat(letter, 32))}}
	return &a
}

func signedAdvert(letter string, age time.Duration) []byte {
	source := addr("192.0.2.12")
	d := datagramFrom(source, samplePacket())
	key := auth.NewKeys(hmacOf(spec.HMACEnforce, letter))[1]
	return packet.AppendTrailer(d, key.Sign(packet.MessageOf(d), source, auth.SequenceAt(time.Now().Add(-age))))
}

func TestAuthentication_OnlyEnforceModeDropsAdverts(t *testing.T) {
	t.Parallel()
	for reason, bad := range map[string]func() []byte{
		"hmac_missing": func() []byte { return datagramFrom(addr("192.0.2.12"), samplePacket()) },
		"hmac_key":     func() []byte { return signedAdvert("b", 0) },
		"hmac_clock":   func() []byte { return signedAdvert("a", time.Hour) },
		"hmac_replay":  func() []byte { return signedAdvert("a", time.Minute) },
	} {
		for _, mode := range []spec.HMACMode{spec.HMACEnforce, spec.HMACPermissive, spec.HMACReceiveOnly} {
			f := wired("192.0.2.11", func(v *spec.VRRPInstance) {
				v.AuthHMAC = hmacOf(mode, "a")
				v.AuthHMAC.TimeWindow = spec.Duration(300 * second)
			})
			f.receive(second, signedAdvert("a", 0))
			f.receive(2*second, bad())
			got, accepted, drops := f.seen(), uint64(2), map[string]uint64{}
			if mode == spec.HMACEnforce {
				accepted, drops[reason] = 1, 1
			}
			warns := len(f.router.mismatches.warnings(2*second)) == 1
			if got.Accepted != accepted || !maps.Equal(got.Drops, drops) || !maps.Equal(got.Oddities, map[string]uint64{reason: 1}) ||
				warns != (mode == spec.HMACEnforce || reason != "hmac_missing") {
				t.Errorf("%s in mode %s: %+v, warning: %t", reason, mode, got, warns)
			}
		}
	}
	f := wired("192.0.2.11", func(*spec.VRRPInstance) {})
	f.receive(second, signedAdvert("a", 0))
	if got := f.seen(); got.Accepted != 1 || got.Oddities["hmac_unexpected"] != 1 {
		t.Errorf("without auth_hmac: %+v", got)
	}
}

func TestAuthentication_ReportsABackupThatOnlyRejectsAdverts(t *testing.T) {
	t.Parallel()
	e, inst := NewEngine(testConfig()), &instance{}
	f := wired("192.0.2.11", func(v *spec.VRRPInstance) {
		v.AuthHMAC, v.AdvertisementInterval = hmacOf(spec.HMACEnforce, "a"), spec.Duration(2*second)
		inst.spec = *v
	})
	e.instances["web"], inst.router, f.router.authentication.hints = inst, f.router, e.unauthenticated
	f.receive(kernelScheduler.Now(), signedAdvert("a", time.Hour))
	if got := e.Unauthenticated(); !slices.Equal(got, []string{"web"}) || len(e.UnauthenticatedHints()) != 1 {
		t.Errorf("after a rejected advert: %v", got)
	}
	f.receive(kernelScheduler.Now(), signedAdvert("a", 0))
	f.receive(kernelScheduler.Now(), signedAdvert("b", 0))
	if got := e.Unauthenticated(); got != nil {
		t.Errorf("with a good advert, too: %v", got)
	}
}

func TestAuthentication_PrebuiltAdvertsAreSentOnce(t *testing.T) {
	t.Parallel()
	l, _ := crowd(t, 500*ms, 0)
	conn, sink := newOutConn(t)
	l.ports[0].conn = conn
	r := l.routers[0]
	r.authentication.configure(instanceInput{transport: transport{hmac: hmacOf(spec.HMACEnforce, "a")}, sequence: new(atomic.Int64)})
	for r.sent.Load() < 4 {
		if err := l.wait(); err != nil {
			t.Fatal(err)
		}
		l.runOnce()
	}
	var last []byte
	for range 4 {
		buf := make([]byte, 2048)
		n, err := unix.Read(sink.fd, buf)
		if err != nil {
			t.Fatal(err)
		}
		_, trailer := packet.SplitTrailer(packet.MessageOf(buf[:n]), 4)
		if bytes.Compare(trailer, last) <= 0 {
			t.Fatalf("trailer %x follows %x", trailer, last)
		}
		last = trailer
	}
}

func TestAuthentication_DoesNotAllocate(t *testing.T) {
	// Not parallel: AllocsPerRun measures the whole process.
	settings := hmacOf(spec.HMACEnforce, "a")
	sender := wired("192.0.2.12", func(v *spec.VRRPInstance) { v.AuthHMAC = settings }).router
	receiver := wired("192.0.2.11", func(v *spec.VRRPInstance) { v.AuthHMAC = settings })
	sender.authentication.sequence = new(atomic.Int64)
	var out []byte
	allocations := testing.AllocsPerRun(100, func() {
		out = sender.encodeAdvert(out, packet.MulticastGroup(spec.IPv4), sender.advert(150))
		receiver.port.handleDatagram(receiver.loop.logQueue, second, out)
	})
	if got := receiver.seen(); allocations > 0 || got.Accepted != 101 {
		t.Errorf("%v allocations for an advert, %+v", allocations, got)
	}
}
