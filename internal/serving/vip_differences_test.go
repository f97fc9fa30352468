package serving_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestHolderLacksWhatItsPartnerHas(t *testing.T) {
	t.Parallel()
	const (
		secondVIP   = `"virtual_addresses":["192.0.2.100/24","192.0.2.101/24"]`
		excludedVIP = `"excluded_addresses":[{"address":"192.0.2.101/24"}]`
		tracker     = `"track_interfaces":{"eth1":{}}`

		well, lacksVIP, differs = "yes []", "unknown [serving_unknown]", "yes [directors_differ]"
	)
	vi := spec.KindVRRPInstance.Named("vi")
	owned := func(o spec.Ownership) spec.Change { return st.Owned(vi.Kind, vi.Name, o) }
	shared := owned(spec.Ownership{Owner: "r"})

	for name, c := range map[string]struct {
		partner string
		edit    func(holder, partner *spec.Snapshot)
		want    string
	}{
		"nothing":         {partner: `"preempt":false`, want: well},
		"a VIP":           {partner: secondVIP, want: lacksVIP},
		"an excluded VIP": {partner: excludedVIP, want: lacksVIP},
		"a tracker":       {partner: tracker, want: differs},
		"a route":         {partner: `"virtual_routes":[{"destination":"198.51.100.0/24"}]`, want: differs},
		"a hook":          {partner: `"notify":{"log":{"command":["/x"]}}`, want: differs},

		"a VIP that an apply adds":    {secondVIP, func(_, p *spec.Snapshot) { p.JustWritten = []spec.Subject{vi} }, well},
		"a VIP that an apply removes": {secondVIP, func(h, _ *spec.Snapshot) { h.JustWritten = []spec.Subject{vi} }, well},
		"a VIP without Terraform":     {secondVIP, func(h, p *spec.Snapshot) { h.Ownerships, p.Ownerships = nil, nil }, lacksVIP},
		"a tracker without Terraform": {tracker, func(h, p *spec.Snapshot) { h.Ownerships, p.Ownerships = nil, nil }, well},

		"a VIP whose removal the partner has missed": {secondVIP, func(h, p *spec.Snapshot) {
			h.MissedChanges = []spec.MissedChange{{Director: "d2", Kind: vi.Kind, Key: vi.Name, ETag: p.ETagOf(vi.Kind, vi.Name), Owners: []string{"r"}}}
		}, "yes [not_redundant]"},
	} {
		holder := st.Snapshot(st.With(spec.Desired{}, st.Instance("vi", 100), shared), "vi")
		partner := st.Snapshot(st.With(spec.Desired{}, st.Instance("vi", 100, c.partner), shared))
		holder.Partners, partner.Partners = spec.Partners{"d2": "https://192.0.2.12"}, spec.Partners{"d1": "https://192.0.2.11"}
		if c.edit != nil {
			c.edit(holder, partner)
		}

		report := reportOn(holder, partner)
		if v := report.VRRPInstances["vi"]; fmt.Sprint(v.Served.Verdict, " ", v.Problems) != c.want {
			t.Errorf("%s: %+v, want %s", name, v, c.want)
		}
		for _, w := range report.Problems {
			if !strings.HasSuffix(w.Fix, "terraform apply") {
				t.Errorf("%s: the problem is %+v", name, w)
			}
		}
	}
}
