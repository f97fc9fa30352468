package procedures

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/resolver"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestDNSGuide(t *testing.T) {
	testmark.Full(t, "TestVIPLeavesFrozenUnbound")
	t.Parallel()
	s := withExample(t, "dns-pair", resolver.Unbound())
	s.startService(t)
	s.perform(t, "d1", guide(t, "gateway", "DNS").commands(t)...)

	drill := guide(t, "gateway", "DNS drill").commands(t)
	s.perform(t, "d2", drill[0])
	s.perform(t, "d1", drill[1:]...)
	s.wantSettled(t)
}

// forwardToUnbound moves Unbound to the page's port, and starts dnsmasq in front of it. Pi-hole's resolver is built on dnsmasq,
// and is not in Debian.
const forwardToUnbound = `printf 'server:\n  port: 5335\n' >/etc/unbound/unbound.conf.d/vip.conf
printf 'no-resolv\nserver=127.0.0.1#5335\nserver=/test/127.0.0.1#5335\ncache-size=0\n' >/etc/dnsmasq.d/unbound.conf
systemctl restart unbound
systemctl start dnsmasq`

// Only Unbound has the record that the client queries.
func TestVIPLeavesHostWhoseSecondUnitFails(t *testing.T) {
	testmark.Full(t, "TestVIPLeavesFrozenUnbound")
	t.Parallel()
	s := withExample(t, "dns-pair", resolver.Unbound())
	s.startService(t)
	for _, n := range s.Directors {
		must(t, s.InstallExample(t.Context(), n, "dns-pair/dnsmasq.conf"))
	}
	s.onBoth(t, forwardToUnbound)

	recipe := guide(t, "gateway", "Track a second unit")
	s.write(t, "terraform.tfvars", `unit = "`+recipe.quoted(t, "dnsmasq")+`"`)
	s.write(t, "unbound.tf", readFile(t, "examples/guides/dns/unbound.tf"))
	s.addInputs(t, recipe.blocks(t, "")[0])
	s.perform(t, "d1", guide(t, "gateway", "DNS").commands(t)...)

	drill := recipe.commands(t)
	s.perform(t, "d2", drill[:2]...)
	s.perform(t, "d1", drill[2:]...)
	s.wantSettled(t)

	s.perform(t, "d2", newCommand("d1", "systemctl kill --signal STOP unbound"))
	s.run(t, "d1", "systemctl kill --signal CONT unbound")
}
