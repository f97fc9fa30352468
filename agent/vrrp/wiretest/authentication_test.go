package wiretest

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

type keyring struct {
	mode      spec.HMACMode
	activeKey int
	ids       []string
}

// signing returns an instance with keys that are derived from their IDs.
func signing(priority int, keys keyring) map[string]spec.VRRPInstance {
	v, a := instance(priority), spec.DefaultAuthHMAC()
	a.Mode = keys.mode
	a.ActiveKey = keys.activeKey
	a.Keys = map[string]*spec.HMACKey{}
	for _, id := range keys.ids {
		a.Keys[id] = &spec.HMACKey{Secret: spec.Secret(strings.Repeat(id, 32))}
	}
	v.AuthHMAC, v.AdvertisementInterval = &a, spec.Duration(5*interval)
	return web(v)
}

func TestWire_KeysChangeWithoutAFailoverAndAnIntruderIsIgnored(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	d1, d2 := startDirector(t, n.Host(t, "d1", "192.0.2.11/24")), startDirector(t, n.Host(t, "d2", "192.0.2.12/24"))
	receives := func(d *director) {
		t.Helper()
		before := d.status().AdvertsReceived
		lab.Eventually(t, "an advert is accepted", func() bool { return d.status().AdvertsReceived > before })
	}
	d1.set(signing(150, keyring{mode: spec.HMACReceiveOnly, activeKey: 1, ids: []string{"1"}}))
	lab.Eventually(t, "d1 is active", func() bool { return d1.is(spec.InstanceActive) })
	for _, step := range []keyring{
		{mode: spec.HMACPermissive, activeKey: 1, ids: []string{"1"}},
		{mode: spec.HMACEnforce, activeKey: 1, ids: []string{"1", "2"}},
		{mode: spec.HMACEnforce, activeKey: 2, ids: []string{"1", "2"}},
		{mode: spec.HMACEnforce, activeKey: 2, ids: []string{"2"}},
	} {
		d2.set(signing(100, step))
		receives(d2)
		d1.set(signing(150, step))
		receives(d2)
	}
	if s := d2.status(); len(s.Drops) > 0 || len(s.Warnings) > 0 {
		t.Errorf("d2: %+v", s)
	}

	intruder := startDirector(t, n.Host(t, "other", "192.0.2.13/24"))
	intruder.set(signing(250, keyring{mode: spec.HMACEnforce, activeKey: 1, ids: []string{"1"}}))
	lab.Eventually(t, "the retired key is rejected", func() bool { return d1.status().Drops["hmac_key"] > 1 })
	if s := d1.status(); s.State != spec.InstanceActive || s.BecameActive != 1 || d2.status().BecameActive > 0 ||
		!strings.Contains(strings.Join(s.Warnings, ""), "hmac_key (192.0.2.13)") {
		t.Errorf("d1: %+v\nd2: %+v", s, d2.status())
	}
}
