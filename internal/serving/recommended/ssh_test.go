package recommended_test

import (
	"fmt"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestOnlyVIPsThatOnlyBalanceCloseSSH(t *testing.T) {
	t.Parallel()
	const closed, open = "[192.0.2.100]", "[]"
	const nat, inner = `"forwarding_method":"nat"`, `"excluded_addresses":[{"address":"10.0.0.254/24","interface":"eth1"}]`

	instance := func(options ...string) spec.Change {
		return st.Instance("vi", 100, append([]string{on}, options...)...)
	}
	other := func(v spec.VirtualServer) spec.Change {
		return spec.Change{Kind: spec.KindVirtualServer, Key: "other", Value: v}
	}
	privateVIP := instance(`"virtual_addresses":["10.0.0.254/24"]`, `"sync_group":"both"`)

	for name, tt := range map[string]struct {
		desired spec.Desired
		want    string
	}{
		"only balanced":        {st.State(instance()), closed},
		"a second, unused VIP": {st.State(instance(`"virtual_addresses":["192.0.2.100/24","192.0.2.101/24"]`)), closed},
		"nat with a gateway":   {st.State(instance(inner), st.Web(nat)), closed},
		"UDP on that port":     {st.State(instance(), other(st.Service(`"port":22`, `"protocol":"udp"`))), closed},
		"an explicit true":     {st.State(instance(`"accept_mode":true`)), open},
		"not recommended":      {st.State(), open},
		"an owner":             {st.State(instance(`"priority":255`)), open},
		"a local service":      {st.State(instance(`"service_ports":["25"]`)), open},
		"a tracked proxy":      {st.With(tracking(`"http":{"port":443}`, ""), st.Web()), open},
		"SSH is balanced":      {st.State(instance(), other(st.Service(`"port":22`))), open},
		"in a range":           {st.State(instance(), st.Web(`"additional_ports":["20-25"]`)), open},
		"all ports are":        {st.State(instance(), st.Web(`"port":0`)), open},
		"a mark may match it":  {st.State(instance(), other(st.Decode[spec.VirtualServer](`"firewall_mark":7`, `"family":"ipv4"`))), open},
		"an inner address":     {st.State(instance(inner), st.Web(`"address":"10.0.0.254"`)), open},
		"the servers' gateway": {st.State(privateVIP, st.Web(nat, `"address":"10.0.0.254"`)), open},
		"inside a router": {st.State(privateVIP, st.Instance("outer", 101, `"interface":"eth1"`, `"sync_group":"both"`),
			st.Web(`"address":"10.0.0.254"`), settings(`"sysctls":{"ip_forward":true}`)), open},
	} {
		running, _ := recommended.Derive(tt.desired, recommended.Usual())
		if got := fmt.Sprint(running.VRRPInstances["vi"].WithoutSSH); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
	}

	if _, values := recommended.Derive(st.State(instance()), recommended.Facts{CannotFilter: true}); values.Instances["vi"].WithoutSSH != nil {
		t.Error("status would show a closed port on a kernel without nftables")
	}
}
