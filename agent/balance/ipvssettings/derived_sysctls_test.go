package ipvssettings

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// serve gives the director one virtual server, and runs a pass.
func (b *bench) serve(options string) {
	b.Survey = func() recommended.Survey {
		return recommended.DerivationOf(st.State(st.Web(options)), recommended.Facts{}).Survey
	}
	if !b.known {
		b.Set(nil)
	}
	b.resync()
}

func TestDerivedSysctls(t *testing.T) {
	t.Parallel()
	const on, off = `"recommended":true`, `"recommended":false`
	const removes = on + `,"on_failure":"remove"`
	const fenced = removes + `,"drain_timeout":"0s"`
	conntrack := func(b *bench) { b.setSysctl(sysctlConntrack.key(), 1) }
	doubt := func(b *bench) { b.MayShareIPVS = func() bool { return true } }
	share := func(b *bench) { doubt(b); b.SharesIPVS = func(context.Context) bool { return true } }
	kubeProxy := func(b *bench) { share(b); b.HasKubeProxy = func() bool { return true } }

	for name, tt := range map[string]struct {
		story func(*bench)
		// want has expire_nodest_conn, expire_quiescent_template and conn_reuse_mode, and how many are left out.
		want string
	}{
		"recommended":                  {func(b *bench) { b.serve(on) }, "1 1 1 0"},
		"plain":                        {func(b *bench) { b.serve(off) }, "0 0 1 0"},
		"servers are removed":          {func(b *bench) { b.serve(removes) }, "0 1 2 1"},
		"no longer removed":            {func(b *bench) { b.serve(removes); b.serve(on) }, "1 1 1 0"},
		"the host expires connections": {func(b *bench) { b.setSysctl(recommended.ExpireNodestConn, 1); b.serve(removes) }, "1 1 1 1"},
		"conntrack":                    {func(b *bench) { conntrack(b); b.serve(removes) }, "0 1 1 2"},
		"conntrack later":              {func(b *bench) { b.serve(removes); conntrack(b) }, "0 1 1 2"},
		"source NAT later":             {func(b *bench) { b.serve(removes); b.SourceNAT = func() bool { return true } }, "0 1 1 2"},
		"turned off after a restart":   {func(b *bench) { b.serve(removes); b.restart("boot 1"); b.serve(off) }, "0 0 1 0"},
		"an explicit false":            {func(b *bench) { b.serve(on); b.put(`{"sysctls":{"expire_nodest_conn":false}}`) }, "0 1 2 0"},
		"an explicit true is removed":  {func(b *bench) { b.put(`{"sysctls":{"expire_nodest_conn":true}}`); b.serve(on); b.remove() }, "1 1 1 0"},
		"changed by hand":              {func(b *bench) { b.serve(on); b.setSysctl(recommended.ExpireNodestConn, 0) }, "1 1 1 0"},
		"the host's conn_reuse_mode":   {func(b *bench) { b.setSysctl(recommended.ConnReuseMode, 0); b.serve(removes) }, "0 1 0 2"},
		"beside another program":       {func(b *bench) { share(b); b.serve(on) }, "0 0 1 3"},
		"a fence beside one":           {func(b *bench) { share(b); b.serve(fenced) }, "1 0 1 1"},
		"another program starts later": {func(b *bench) { b.serve(on); share(b) }, "0 0 1 3"},
		"the table is not read yet":    {func(b *bench) { b.serve(on); doubt(b) }, "1 1 1 0"},
		"kube-proxy starts later":      {func(b *bench) { b.serve(removes); kubeProxy(b); conntrack(b) }, "0 1 1 2"},
		"it chooses a mode": {func(b *bench) {
			b.serve(removes)
			kubeProxy(b)
			conntrack(b)
			b.setSysctl(recommended.ConnReuseMode, 0)
		}, "0 1 0 2"},
		"read-only": {func(b *bench) { b.Machine = readOnlyMachine{b.machine}; b.serve(on) }, "0 0 1 3"},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, drift.Repair)
			tt.story(b)
			b.resync()

			leftOut := 0
			for _, s := range b.DerivedSysctls() {
				leftOut += min(len(s.LeftOut), 1)
			}
			got := fmt.Sprint(b.sysctl(recommended.ExpireNodestConn), b.sysctl(recommended.ExpireQuiescentTemplate),
				b.sysctl(recommended.ConnReuseMode), leftOut)
			if got != tt.want {
				t.Errorf("got %s, want %s: %+v", got, tt.want, b.DerivedSysctls())
			}
			if found := b.drift(); len(found) > 0 || len(b.events) > 0 {
				t.Errorf("drift is reported: %v, %v", found, b.events)
			}
		})
	}
}

func TestInterfaceForwardsWhileANATServerNeedsIt(t *testing.T) {
	t.Parallel()
	const key = "net.ipv4.conf.eth1.forwarding"

	// A step is "derived", "plain", "bypassed" or "none" for the nat servers, "restart", "docker" or "overwritten".
	for story, want := range map[string]int{
		"derived":                  1,
		"derived overwritten":      1,
		"derived plain":            1,
		"derived restart none":     0,
		"derived restart bypassed": 0,
		"derived docker none":      1,
		"plain":                    0,
	} {
		b := newBench(t, drift.Repair)
		b.machine.sysctls[key] = 0

		for step := range strings.FieldsSeq(story) {
			switch step {
			case "restart":
				b.restart("boot 1")
				continue
			case "docker":
				b.setSysctl(sysctlIPForward.key(), 1)
			case "overwritten":
				b.setSysctl(key, 0)
			default:
				b.Translates = func() (bool, []string) { return step != "none", map[string][]string{"bypassed": {"eth1"}}[step] }
				b.InterfaceSysctls = func() []spec.DerivedSysctl {
					needed := []spec.DerivedSysctl{{Name: key, Value: 1}, {Name: "net.ipv4.conf.later.forwarding", Value: 1}}
					return map[string][]spec.DerivedSysctl{"derived": needed}[step]
				}
			}
			b.Set(nil)
			b.resync()
		}

		b.wantSysctl(key, want, story)
		if forwards := b.ForwardsFrom(spec.IPv4, []string{"eth1"}); forwards != (want == 1) {
			t.Errorf("%s: ForwardsFrom is %t", story, forwards)
		}

		isOurs := want == 1 && !strings.Contains(story, "docker")
		if got := b.OnlyAgentForwardsFrom(spec.IPv4, []string{"eth1"}); want == 1 && got != isOurs {
			t.Errorf("%s: OnlyAgentForwardsFrom is %t", story, got)
		}
	}
}
