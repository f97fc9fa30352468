package admit

import (
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestDryRunNamesTheClientsThatItCutsOff(t *testing.T) {
	web := st.State().VirtualServers["web"]
	entry := func(client, state string, port uint16) conntable.Entry {
		return conntable.Entry{Protocol: "TCP", State: state, Client: netip.MustParseAddrPort(client), Virtual: netip.AddrPortFrom(web.Address, port), Server: st.Address(1)}
	}
	table := slices.Values([]conntable.Entry{
		entry("172.16.0.1:1", "ESTABLISHED", 80), entry("172.16.0.1:2", "ESTABLISHED", 80), entry("172.17.0.1:1", "FIN_WAIT", 80),
		entry("172.18.0.1:1", "CLOSE", 80), entry("172.19.0.0:0", "NONE", 80), entry("172.20.0.1:1", "ESTABLISHED", 443),
	})
	allowing := func(v spec.VirtualServer, network string) spec.VirtualServer {
		v.Clients = &spec.Clients{Allow: []netip.Prefix{netip.MustParsePrefix(network)}}
		return v
	}
	marked := spec.VirtualServer{FirewallMark: 7, Family: spec.IPv4}
	for name, c := range map[string]struct {
		before, after spec.VirtualServer
		want          string
	}{
		"a first list":        {web, allowing(web, "10.0.0.0/8"), "172.16.0.1 172.17.0.1"},
		"a smaller network":   {allowing(web, "172.16.0.0/12"), allowing(web, "172.16.0.0/16"), "172.17.0.1"},
		"already cut off":     {allowing(web, "172.16.0.0/16"), allowing(web, "172.16.0.0/24"), ""},
		"no more restriction": {allowing(web, "172.16.0.0/12"), web, ""},
		"a firewall mark":     {marked, allowing(marked, "172.16.0.0/15"), "172.20.0.1"},
		"a new service":       {marked, allowing(web, "10.0.0.0/8"), ""},
	} {
		running := st.State(spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: c.before})
		text := strings.Join(cutOffWarnings(running, c.after, table).Strings(), "")
		if got := strings.FieldsFunc(text, func(r rune) bool { return !strings.ContainsRune("0123456789.", r) }); strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %q, want the clients %q", name, text, c.want)
		}
	}
}
