package grant

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestParse(t *testing.T) {
	for scope, want := range map[string]string{
		"servers:web,api@10.1.0.0/16,2001:db8::/32": "servers:web,api@10.1.0.0/16,2001:db8::/32",
		"servers:web@10.0.0.1":                      "servers:web@10.0.0.1/32",
		"servers:web@10.0.0.1/24":                   "",
		"servers:web@":                              "",
		"servers:web":                               "",
		"servers:@10.0.0.0/8":                       "",
		"servers:*@10.0.0.0/8":                      "",
	} {
		if l, err := Parse(scope); (err == nil) != (want != "") || err == nil && l.String() != want {
			t.Errorf("Parse(%q) = %v, %v; want %q", scope, l, err, want)
		}
	}
	if _, err := New([]string{"web"}, nil); err == nil {
		t.Error("a limit without networks is accepted")
	}
}

func TestLimitCoversEverythingThatAWriteCauses(t *testing.T) {
	limit, err := Parse("servers:web@10.0.0.0/29")
	if err != nil {
		t.Fatal(err)
	}
	const outside, check = 8, `"health_check":{"tcp":{}}`
	type given = []spec.Change
	group := func(servers string) spec.Change {
		return spec.Change{Kind: spec.KindRealServerGroup, Key: "web", Value: st.Decode[spec.RealServerGroup](`"servers":` + servers)}
	}
	missed := func(kind spec.Kind, key string) spec.Change {
		return spec.Change{Kind: spec.KindMissedChange, Key: "id", Value: spec.MissedChange{Kind: kind, Key: key}}
	}
	forget := spec.Change{Kind: spec.KindMissedChange, Key: "id"}
	stage, endStage := st.Stage(st.State()), spec.Change{Kind: spec.KindStage, Key: "web"}
	destroyed, deleteWeb := st.Owned(spec.KindVirtualServer, "web", spec.Ownership{Released: true}), spec.Change{Kind: spec.KindVirtualServer, Key: "web"}
	discovered := given{
		{Kind: spec.KindRealServerGroup, Key: "web", Value: spec.Owned{Discovery: &spec.Discovery{}}},
		st.Server(1, `"initial_state":"down"`), st.Server(outside, `"initial_state":"down"`),
	}
	for name, c := range map[string]struct {
		given  given
		change spec.Change
		want   bool
	}{
		"harmless fields":                 {nil, st.Server(7, `"weight":5,"backup":true,"description":"x","slow_start":"5s","upper_threshold":9,"lower_threshold":1`), true},
		"outside the network":             {nil, st.Server(outside), false},
		"another service":                 {nil, spec.Change{Kind: spec.KindRealServer, Key: "web2/10.0.0.1:80"}, false},
		"health check":                    {nil, st.Server(1, check), false},
		"initial state":                   {nil, st.Server(1, `"initial_state":"up"`), false},
		"fencing":                         {nil, st.Server(1, `"drain_timeout":"0s"`), false},
		"forwarding":                      {nil, st.Server(1, `"forwarding_method":"nat"`), false},
		"drain":                           {nil, st.Drain(1), true},
		"drain of a discovered server":    {discovered, st.Drain(1), true},
		"drain of one outside":            {discovered, st.Drain(outside), false},
		"delete of a discovered server":   {discovered, st.Delete(1), false},
		"put of a discovered server":      {discovered, st.Server(1), false},
		"drain with an initial state":     {given{st.Server(1, `"initial_state":"down"`)}, st.Drain(1), false},
		"drain outside":                   {nil, st.Drain(outside), false},
		"server with privileged settings": {given{st.Server(1, check)}, st.Delete(1), false},
		"staged server with them":         {given{st.Stage(st.State(st.Server(1, check)))}, st.Server(1), false},
		"group":                           {nil, group(`{"@3":{}}`), true},
		"group adds a server outside":     {nil, group(`{"@3":{},"@8":{}}`), false},
		"group takes a server outside":    {given{st.Server(outside)}, group(`{}`), false},
		"instance":                        {nil, st.Instance("web", 101), false},
		"delete of the service":           {nil, deleteWeb, false},
		"delete of a destroyed service":   {given{destroyed}, deleteWeb, true},
		"put of a destroyed service":      {given{destroyed}, st.Web(), false},
		"missed server":                   {nil, missed(spec.KindRealServer, st.Key(1)), true},
		"sets discovery":                  {nil, group(`{},"discovery":{"file":"/a"}`), false},
		"removes discovery":               {given{{Kind: spec.KindRealServerGroup, Key: "web", Value: spec.Owned{Discovery: &spec.Discovery{}}}}, st.Grouped(), false},
		"missed group":                    {nil, missed(spec.KindRealServerGroup, "web"), true},
		"missed service":                  {given{destroyed}, missed(spec.KindVirtualServer, "web"), false},
		"forgets its own record":          {given{missed(spec.KindRealServer, st.Key(1))}, forget, true},
		"forgets another record":          {given{missed(spec.KindRealServer, st.Key(outside))}, forget, false},
		"starts a stage":                  {nil, stage, true},
		"ends its own stage":              {given{st.Stage(st.State(st.Server(outside))), st.Server(outside), st.Delete(1)}, endStage, true},
		"stage changes the service":       {given{stage, st.Web(check)}, endStage, false},
		"stage removes the VIP":           {given{stage, st.Instance("vi", 101)}, endStage, false},
		"stage adds a server outside":     {given{stage, st.Server(outside)}, endStage, false},
		"stage removes a server outside":  {given{st.Stage(st.State(st.Server(outside)))}, endStage, false},
	} {
		if err := limit.Permits(st.State(c.given...), given{st.Server(2), c.change}); (err == nil) != c.want {
			t.Errorf("%s: %v, want permitted: %t", name, err, c.want)
		}
	}
}
