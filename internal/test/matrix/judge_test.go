package matrix

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	allIsWell = Status{Served: spec.VerdictYes, IsWell: true}
	warns     = Status{Served: spec.VerdictYes}
	notServed = Status{Served: spec.VerdictNo}
)

// served completes the outcome of a site that takes new clients.
func served(o Outcome) Outcome {
	o.ServesNewClient = true
	if o.Status == (Status{}) {
		o.Status = allIsWell
	}
	return o
}

func TestJudgeComparesTheSidesAndChecksTheGuarantee(t *testing.T) {
	t.Parallel()
	stranded := Outcome{Lost: 60, Stranded: 3, Status: warns}

	for name, test := range map[string]struct {
		row             Row
		defaults, plain Outcome
		want            []Kind
	}{
		"nothing is lost":          {row: RowOf()},
		"a later check":            {RowOf(Exit), Outcome{Lost: 20}, Outcome{Lost: 12}, nil},
		"more is lost":             {RowOf(Stall), Outcome{Lost: 60}, Outcome{Lost: 12}, []Kind{LosesMore}},
		"less is lost":             {RowOf(Exit), Outcome{Lost: 12}, Outcome{Lost: 60}, nil},
		"more clients were hit":    {RowOf(Stall), Outcome{Lost: 80, Exposure: 0.67}, Outcome{Lost: 60, Exposure: 0.5}, nil},
		"fewer clients were hit":   {RowOf(Stall), Outcome{Lost: 60, Exposure: 0.5}, Outcome{Lost: 60, Exposure: 1}, nil},
		"repeated SYNs":            {RowOf(ReusedPorts), Outcome{Delayed: 80}, Outcome{Delayed: 2}, []Kind{DelaysMore}},
		"needless resets":          {RowOf(Lasting, Stall), Outcome{Broken: 3}, Outcome{}, []Kind{BreaksMore}},
		"resets that help":         {RowOf(Lasting, Silence), Outcome{Broken: 3, Lost: 9}, Outcome{Lost: 60}, nil},
		"a rejection":              {RowOf(OptOut), Outcome{Rejection: "no"}, Outcome{}, []Kind{Rejected}},
		"a rejection with remedy":  {RowOf(NoIPv6Forward), Outcome{Rejection: "set ipv6_forward"}, Outcome{}, nil},
		"no service":               {RowOf(Exit), Outcome{UnservedBefore: 6, Lost: 99}, Outcome{}, []Kind{NeverServes}},
		"a costly failover":        {RowOf(Failover), Outcome{Lost: 18}, Outcome{Lost: 18}, []Kind{CostsRequests}},
		"a crash without sync":     {RowOf(Lasting, Crash), Outcome{Broken: 3}, Outcome{Broken: 6}, []Kind{Breaks}},
		"a crash with late sync":   {RowOf(Lasting, Crash), Outcome{BrokenNew: 3}, Outcome{Broken: 6}, []Kind{BreaksNew}},
		"senders on a dead server": {RowOf(UDP, Exit), stranded, stranded, []Kind{Strands}},
		"errors that no check sees": {
			RowOf(TCPCheck, Errors), Outcome{Lost: 60, Stranded: 3}, Outcome{Lost: 60, Stranded: 3}, nil,
		},
		"connections that may finish": {RowOf(HTTPCheck, Lasting, Errors), stranded, stranded, nil},
		"lost persistence":            {RowOf(Persistent, Failover), Outcome{Moved: 3}, Outcome{Moved: 3}, []Kind{MovesClients}},
		"no persistence":              {RowOf(Failover), Outcome{Moved: 6}, Outcome{}, nil},
		"a drain without effect":      {RowOf(Drain), Outcome{OnDrained: 3}, Outcome{}, []Kind{IgnoresDrain}},
		"a drain of open connections": {RowOf(Lasting, Drain), Outcome{OnDrained: 3}, Outcome{}, nil},
		"a way past the VIP":          {RowOf(NAT), Outcome{ReachesServer: true}, Outcome{ReachesServer: true}, []Kind{ExposesServers}},
	} {
		var got []Kind
		for _, f := range Judge(test.row, served(test.defaults), served(test.plain)) {
			got = append(got, f.Kind)
		}
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}

func TestJudgeComparesStatusWithTheClients(t *testing.T) {
	t.Parallel()

	for name, test := range map[string]struct {
		row   Row
		plain Outcome
		want  []Kind
	}{
		"an outage is reported":      {RowOf(HTTPCheck, PageMoves), Outcome{Stranded: Clients, Status: notServed}, nil},
		"an outage is missed":        {RowOf(), Outcome{Stranded: Clients, Status: warns}, []Kind{MissesOutage}},
		"a dead server is missed":    {RowOf(TCPCheck, Exit), served(Outcome{Stranded: 3}), []Kind{MissesOutage}},
		"an unchecked server":        {RowOf(Exit), served(Outcome{Stranded: 3}), nil},
		"an outage is invented":      {RowOf(Exit), served(Outcome{Status: notServed}), []Kind{FalseAlarm}},
		"only new clients fail":      {RowOf(HTTPCheck, Lasting, PageMoves), Outcome{Status: notServed}, nil},
		"a warning without a cause":  {RowOf(), served(Outcome{Status: warns}), []Kind{FalseAlarm}},
		"a warning about UDP flows":  {RowOf(UDP), served(Outcome{Status: warns}), nil},
		"a warning of a dead server": {RowOf(Exit), served(Outcome{Status: warns}), nil},
	} {
		var got []Kind
		for _, f := range Judge(test.row, served(Outcome{}), test.plain) {
			got = append(got, f.Kind)
		}
		if diff := cmp.Diff(test.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
	}
}
