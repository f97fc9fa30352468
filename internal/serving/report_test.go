package serving_test

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestReportRaisesExactlyTheTrueAlarms(t *testing.T) {
	const active, backup = spec.InstanceActive, spec.InstanceBackup
	missing := func(s *service) { s.Status.AddressMissing = true }
	full := func(s *service) {
		for address, server := range s.RealServers {
			server.Status.Inconclusive = true
			s.RealServers[address] = server
		}
	}
	unanswered := func(s *service) { s.Status.Unanswered = "the servers lack the VIP" }
	lossy := func(s *service) { s.Status.Path = spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonPathLossy} }
	oneUnanswered := func(s *service) { lossy(s); s.WarningDetails = spec.Warnings{{Code: spec.WarningClientsUnanswered}} }
	lacking := func(s *spec.Snapshot) *spec.Snapshot { s.VirtualServers = nil; return s }
	hearing := func(s *spec.Snapshot, router string) *spec.Snapshot {
		vi := s.VRRPInstances["vi"]
		vi.Status.ActiveRouter, s.Addresses = router, []netip.Addr{netip.MustParseAddr("192.0.2.12")}
		s.VRRPInstances["vi"] = vi
		return s
	}
	onlyOnD1 := director(active, passing)
	onlyOnD1.Ownerships = spec.OwnershipReports{"virtual_server web": {"": {Ownership: spec.Ownership{Owner: "a", Directors: "d1"}}}}
	other := lacking(director(backup))
	other.Partners = spec.Partners{"d1": "https://d1"}
	withLocal, plain := director(active, passing), director(backup, passing)
	withLocal.VirtualServers["local"], plain.Partners = withLocal.VirtualServers["web"], other.Partners
	withLocal.Ownerships = spec.OwnershipReports{"virtual_server local": onlyOnD1.Ownerships["virtual_server web"]}
	type all = []*spec.Snapshot
	for name, c := range map[string]struct {
		directors all
		served    spec.Verdict
		troubles  string
	}{
		"pair":                       {all{director(active, passing), director(backup, passing)}, "yes", ""},
		"single":                     {all{director(active, passing)}, "yes", ""},
		"no instances":               {all{director("", passing)}, "yes", ""},
		"foreign VIP":                {all{with(director("", passing), missing), director("", passing)}, "yes", ""},
		"foreign VIP, lone standby":  {all{with(director("", passing), missing)}, "unknown", ""},
		"backup of keepalived":       {all{hearing(director(backup, passing), "192.0.2.9")}, "unknown", ""},
		"useless backup of it":       {all{hearing(director(backup, failing), "192.0.2.9")}, "unknown", "not redundant: web"},
		"on one director on purpose": {all{onlyOnD1, other}, "yes", ""},
		"beside such a service":      {all{withLocal, plain}, "yes", ""},
		"backup servers":             {all{with(director(active, passing), func(s *service) { s.Status.BackupsActive = true })}, "yes", ""},
		"nobody has the VIP":         {all{with(director("", passing), missing), with(director("", passing), missing)}, "no", "not served: web"},
		"holder of a foreign VIP":    {all{director("", failing), with(director("", passing), missing)}, "no", "not served: web"},
		"active lacks it":            {all{lacking(director(active)), director(backup, passing)}, "no", "not served: web"},
		"election":                   {all{hearing(director(backup, passing), "192.0.2.12"), director(backup, passing)}, "unknown", "not known to be served: web"},
		"lone director in fault":     {all{director(spec.InstanceFault, passing)}, "unknown", "not known to be served: web"},
		"all in fault":               {all{director(spec.InstanceFault, passing), director(spec.InstanceFault, passing)}, "no", "not served: web"},
		"backup servers fail":        {all{with(director(active, failing), func(s *service) { s.Status.BackupsActive = true })}, "no", "not served: web"},
		"every server is full":       {all{with(director(active, passing), full), with(director(backup, passing), full)}, "unknown", "not known to be served: web"},
		"no server responds":         {all{with(director(active, passing), unanswered), director(backup, passing)}, "no", "not served: web"},
		"some probes are lost":       {all{with(director(active, passing), lossy), director(backup, passing)}, "unknown", "not known to be served: web"},
		"one server explains that":   {all{with(director(active, passing), oneUnanswered), director(backup, passing)}, "yes", ""},
		"drained everywhere":         {all{director(active, passing, drained), director(backup, passing, drained)}, "yes", ""},
		"empty partner":              {all{director(active, passing), {}}, "yes", "not redundant: web"},
		"other servers":              {all{director(active, passing), director(backup, passing, passing)}, "yes", "not redundant: web"},
		"third differs":              {all{director(active, passing), director(backup, passing), {}}, "yes", "directors differ: web"},
		"partner gone":               {all{director(active, passing), nil}, "yes", "d2 cannot be reached"},
		"partial drain":              {all{director(active, passing, passing), director(backup, passing, drained)}, "yes", "partially drained: web"},
		"split brain":                {all{director(active, passing), director(active, passing)}, "yes", "split brain: web"},
		"anycast":                    {all{director(spec.AnycastAdvertised, passing), director(spec.AnycastAdvertised, passing)}, "yes", ""},
	} {
		var directors []spec.ClusterDirector
		for i, s := range c.directors {
			directors = append(directors, spec.ClusterDirector{Name: "d" + string(rune('1'+i)), Snapshot: s})
		}
		if report := serving.Report(directors); report.Services["web"].Served.Verdict != c.served || troublesOf(report) != c.troubles {
			t.Errorf("%s: served %s, %q; want %s, %q", name, report.Services["web"].Served.Verdict, troublesOf(report), c.served, c.troubles)
		}
	}
}

func TestApplyIsAdvisedOnlyIfItWouldAddTheService(t *testing.T) {
	for placement, want := range map[string]string{"": "terraform apply", "d1,d2": "terraform apply", "d2": "add d1 to"} {
		holder, backup := director(spec.InstanceActive), director(spec.InstanceBackup, passing)
		holder.VirtualServers, holder.Partners = nil, spec.Partners{"d2": "https://d2"}
		backup.Ownerships = spec.OwnershipReports{"virtual_server web": {"": {Ownership: spec.Ownership{Owner: "a", Directors: placement}}}}
		if got := reportOn(holder, backup).Problems[0]; got.Code != spec.WarningNotServed || !strings.Contains(got.Fix, want) {
			t.Errorf("on %q: %+v, want %q", placement, got, want)
		}
	}
}

func TestFixOfAServiceNamesTheInstanceWhoseTakeoverFailed(t *testing.T) {
	backup := director(spec.InstanceBackup, passing)
	vi := backup.VRRPInstances["vi"]
	vi.Status.FailedTakeover = "connections are refused"
	backup.VRRPInstances["vi"] = vi

	got := reportOn(director(spec.InstanceActive, passing), backup).Problems[0]
	if got.Object.Kind != spec.KindVirtualServer || !strings.Contains(got.Fix, "--undo vi ") {
		t.Errorf("the problem is %+v", got)
	}
}

func TestApplyIsNotAdvisedAfterAMissedDestroy(t *testing.T) {
	stale := director(spec.InstanceActive, passing)
	service, instance := stale.VirtualServers["web"], stale.VRRPInstances["vi"]
	service.ETag, instance.ETag = "1", "1"
	stale.VirtualServers["web"], stale.VRRPInstances["vi"] = service, instance

	deleted := func(kind spec.Kind, key string) spec.MissedChange {
		return spec.MissedChange{Director: "d2", Kind: kind, Key: key, Deleted: true, ETag: stale.ETagOf(kind, key)}
	}
	web, vi := deleted(spec.KindVirtualServer, "web"), deleted(spec.KindVRRPInstance, "vi")
	updated := vi
	updated.Deleted = false

	for name, c := range map[string]struct {
		missed []spec.MissedChange
		want   string
	}{
		"destroy":             {[]spec.MissedChange{web, vi}, "on d2, run:\nlvs-agent catch-up"},
		"deletion and update": {[]spec.MissedChange{web, updated}, "terraform apply"},
		"reinstalled partner": {nil, "terraform apply"},
	} {
		current := &spec.Snapshot{}
		current.MissedChanges = c.missed
		if got := reportOn(current, stale).Problems[0]; !strings.HasSuffix(got.Fix, c.want) {
			t.Errorf("%s: the first problem is %+v, want %q", name, got, c.want)
		}
	}
}
