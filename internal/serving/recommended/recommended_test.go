package recommended_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

const on = `"recommended":true`

// tracking returns a recommended instance that tracks one script.
func tracking(script, tracker string, options ...string) spec.Desired {
	return st.With(spec.Desired{},
		spec.Change{Kind: spec.KindCheckScript, Key: "it", Value: st.Decode[spec.CheckScript](script)},
		st.Instance("vi", 100, append([]string{on, `"track_scripts":{"it":{` + tracker + `}}`}, options...)...))
}

func describeInstance(d spec.Desired, facts recommended.Facts) string {
	running, _ := recommended.Derive(d, facts)
	v := running.VRRPInstances["vi"]

	drain := "none"
	if v.DrainTimeout != nil {
		drain = v.DrainTimeout.Std().String()
	}
	tracker := v.TrackScripts["it"]
	return fmt.Sprint(v.YieldOn, " ", drain, " ", tracker.Weight, " ", tracker.Proves(d.CheckScripts["it"]))
}

func TestInstance(t *testing.T) {
	t.Parallel()
	const proxy, remote = `"http":{"port":80}`, `"tcp":{"address":"192.0.2.7","port":80}`
	const yields = "[network service] 5m0s "
	bare := func(options ...string) spec.Desired {
		return st.With(spec.Desired{}, st.Instance("vi", 100, append(options, on)...))
	}

	beside := func(page, other string) spec.Desired {
		script := spec.Change{Kind: spec.KindCheckScript, Key: "other", Value: st.Decode[spec.CheckScript](other)}
		return st.With(tracking(page, "", `"track_scripts":{"it":{},"other":{}}`), script)
	}
	withUnit := func(unit string) spec.Desired { return beside(proxy, `"unit":"`+unit+`"`) }
	const healthPage, haproxy = `"http":{"port":8404}`, `"process":"/usr/sbin/haproxy"`

	for name, tt := range map[string]struct {
		desired spec.Desired
		// want has yield_on, drain_timeout, and the tracker's weight and proves_service.
		want string
	}{
		"a proxy":              {tracking(proxy, ""), yields + "-253 true"},
		"its process":          {tracking(`"process":"haproxy"`, `"weight":2`), yields + "2 true"},
		"an explicit fault":    {tracking(proxy, `"weight":0`), yields + "0 true"},
		"no preemption":        {tracking(proxy, "", `"preempt":false`), yields + "0 true"},
		"a delay":              {tracking(proxy, "", `"preempt_delay":"5s"`), yields + "0 true"},
		"a hook for faults":    {tracking(proxy, "", `"notify":{"fix":{"command":["/bin/fix"]}}`), yields + "0 true"},
		"the lowest priority":  {tracking(proxy, "", `"priority":1`), yields + "0 true"},
		"an owner":             {tracking(proxy, "", `"priority":255`), "[] 5m0s 0 true"},
		"explicit values":      {tracking(proxy, `"weight":0`, `"yield_on":[]`, `"drain_timeout":"0s"`), "[] 0s 0 true"},
		"not recommended":      {tracking(proxy, "", `"recommended":false`), "[] none 0 true"},
		"a database's port":    {tracking(`"tcp":{"port":5432}`, ""), "[] 0s 0 true"},
		"Patroni's page":       {tracking(`"http":{"port":8008,"path":"/primary"}`, ""), "[] 0s 0 true"},
		"the same on port 80":  {tracking(`"http":{"port":80,"path":"/primary"}`, ""), "[] 0s 0 true"},
		"a page and a port":    {tracking(proxy+`,"tcp":{"port":3306}`, ""), "[] 0s 0 true"},
		"an unknown unit":      {tracking(`"unit":"shop.service"`, ""), "[] 0s 0 true"},
		"with a web page":      {withUnit("shop.service"), yields + "-253 true"},
		"a database with one":  {withUnit("postgresql@15-main.service"), "[] 0s 0 true"},
		"HAProxy's own port":   {beside(healthPage, haproxy), yields + "-253 true"},
		"beside its unit":      {beside(healthPage, `"unit":"haproxy.service"`), yields + "-253 true"},
		"that port alone":      {tracking(healthPage, ""), "[] 0s 0 true"},
		"beside a command":     {beside(healthPage, `"command":["/bin/haproxy"]`), "[] 0s 0 true"},
		"beside another proxy": {beside(healthPage, `"process":"envoy"`), "[] 0s 0 true"},
		"Patroni and HAProxy":  {beside(`"http":{"port":8008}`, haproxy), "[] 0s 0 true"},
		"a role on its port":   {beside(`"http":{"port":8404,"path":"/primary"}`, haproxy), "[] 0s 0 true"},
		"a primary":            {tracking(`"redis":{"port":6379,"role":"primary"}`, ""), "[network service superseded] 0s 0 true"},
		"a command":            {tracking(`"command":["/bin/check"]`, ""), "[] 0s 0 false"},
		"a preference":         {tracking(remote, `"weight":-30`), "[] none -30 false"},
		"a required host":      {tracking(remote, ""), "[] none 0 true"},
		"a probe of the VIP":   {tracking(`"tcp":{"address":"192.0.2.100","port":80}`, `"weight":-30`), yields + "-30 true"},
		"no check":             {bare(), "[] none 0 false"},
		"a lone sync group":    {bare(`"sync_group":"both"`), "[] none 0 false"},
		"only a port":          {bare(`"service_ports":["3306"]`), "[] 0s 0 false"},
		"a gateway":            {bare(`"excluded_addresses":[{"address":"10.0.0.1/24","interface":"eth1"}]`), "[network] none 0 false"},
		"only balanced":        {st.With(bare(), st.Web()), "[network] none 0 false"},
		"another VIP is":       {st.With(bare(), st.Web(`"address":"192.0.2.101"`)), "[] none 0 false"},
		"a proxy and IPVS":     {st.With(tracking(proxy, ""), st.Web()), yields + "-253 true"},
		"a database and IPVS":  {st.With(tracking(`"tcp":{"port":5432}`, ""), st.Web()), "[] 0s 0 true"},
	} {
		stored := spec.ETag(tt.desired.VRRPInstances)
		if got := describeInstance(tt.desired, recommended.Usual()); got != tt.want {
			t.Errorf("%s: %s, want %s", name, got, tt.want)
		}
		if spec.ETag(tt.desired.VRRPInstances) != stored {
			t.Errorf("%s: the stored instance has changed", name)
		}
	}

	if got, want := describeInstance(tracking(proxy, ""), recommended.Facts{CanDrain: true}), "[network service] none 0 true"; got != want {
		t.Errorf("beside keepalived: %s, want %s", got, want)
	}
	migrating := st.With(tracking(proxy, ""), st.Owned(spec.KindVRRPInstance, "vi", spec.Ownership{Owner: "a", Directors: "d2"}))
	if got, want := describeInstance(migrating, recommended.Usual()), "[network service] none 0 true"; got != want {
		t.Errorf("as the only member: %s, want %s", got, want)
	}
	own := recommended.Facts{Addresses: []netip.Addr{st.VIP(7)}}
	if got, want := describeInstance(tracking(remote, `"weight":-30`), own), "[network service] none -30 true"; got != want {
		t.Errorf("with the director's own address: %s, want %s", got, want)
	}
}

func TestService(t *testing.T) {
	t.Parallel()
	const nat, persistent = `"forwarding_method":"nat"`, `"persistence":{}`
	web := func(options ...string) spec.Desired { return st.State(st.Web(append([]string{on}, options...)...)) }
	unchecked := st.Service(on)
	unchecked.HealthCheck = nil

	for name, tt := range map[string]struct {
		desired spec.Desired
		want    string
	}{
		"checked":         {web(), "open vip; nodest template reuse"},
		"unchecked":       {st.State(spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: unchecked}), "open probe vip; nodest template reuse"},
		"nat":             {web(nat), "open; nodest template"},
		"explicit values": {web(`"health_check":{"tcp":{},"require_vip":false}`, `"fail_open":{"disabled":true}`), "; nodest template reuse"},
		"a script":        {web(nat, `"health_check":{"script":{"name":"it"}}`), "; nodest template"},
		"a role":          {web(nat, `"health_check":{"redis":{"role":"primary"}}`), "; nodest template"},
		"a quorum":        {web(nat, `"quorum":{"weight":2}`), "; nodest template"},
		"a tracker":       {st.With(web(nat), st.Instance("vi", 100, `"track_virtual_servers":{"web":{}}`)), "; nodest template"},
		"a weighted one":  {st.With(web(nat), st.Instance("vi", 100, `"track_virtual_servers":{"web":{"weight":-60}}`)), "open; nodest template"},
		"a hook":          {web(nat, `"notify":{"page":{"command":["/bin/page"]}}`), "; nodest template"},
		"one for servers": {web(nat, `"notify":{"page":{"command":["/bin/page"],"states":["unhealthy"]}}`), "open; nodest template"},
		"a webhook":       {web(nat, `"notify":{"chat":{"webhook":{"url":"http://192.0.2.9/"}}}`), "open; nodest template"},
		"a fence":         {web(`"on_failure":"remove"`, `"drain_timeout":"0s"`, `"scheduler":"mh"`), "; nodest template reuse"},
		"remove":          {web(nat, `"on_failure":"remove"`), "open; template"},
		"a server's":      {st.With(web(nat), st.Server(1, `"on_failure":"remove"`)), "open; template"},
		"UDP":             {web(nat, `"protocol":"udp"`), "open; nodest template"},
		"mh":              {web(nat, `"scheduler":"mh"`, `"scheduler_flags":["mh-fallback"]`), "open; nodest template"},
		"mh alone":        {web(nat, `"scheduler":"mh"`), "open quiesce; nodest template"},
		"sh":              {web(nat, `"scheduler":"sh"`), "open quiesce; nodest template"},
		"dh":              {web(nat, `"scheduler":"dh"`), "open; template"},
		"anycast":         {st.With(web(), st.Anycast("any", 100)), "vip; template reuse"},
		"persistence":     {web(nat, persistent), "open quiesce; nodest template"},
		"with sh":         {web(nat, persistent, `"scheduler":"sh"`), "open quiesce; nodest template"},
		"a local sorry":   {web(nat, `"sorry_server":{"address":"127.0.0.1","port":80}`), "dr; nodest template"},
		"a plain neighbor": {st.With(web(nat), spec.Change{Kind: spec.KindVirtualServer, Key: "other", Value: st.Service(`"port":81`)}),
			"open;"},
		"not recommended": {st.State(), ";"},
	} {
		running, values := recommended.Derive(tt.desired, recommended.Usual())
		v, derived := running.VirtualServers["web"], values.Services["web"]
		if derived == nil {
			derived = &spec.DerivedService{}
		}

		var words []string
		add := func(word string, applies bool) {
			if applies {
				words = append(words, word)
			}
		}
		add("open", v.FailOpen.IsNarrow())
		add("probe", derived.Probe)
		add("vip", derived.ProbeVIP)
		add("quiesce", v.OnFailure == spec.Quiesce)
		add("dr", v.SorryServer != nil && v.SorryServer.ForwardingMethod == spec.DirectRouting)

		got := strings.Join(words, " ") + ";"
		short := map[string]string{recommended.ExpireNodestConn: "nodest", recommended.ExpireQuiescentTemplate: "template", recommended.ConnReuseMode: "reuse"}
		for _, s := range recommended.DerivationOf(tt.desired, recommended.Usual()).Survey.IPVSSysctls() {
			if s.LeftOut == "" {
				got += " " + short[s.Name]
			}
		}
		if got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
}

func settings(options string) spec.Change {
	return spec.Change{Kind: spec.KindIPVSSettings, Key: spec.IPVSSettingsKey, Value: st.Decode[spec.IPVSSettings](options)}
}

func TestQuiesceIsDerivedOnlyWhereClientsGain(t *testing.T) {
	t.Parallel()
	const persistent, hash = `"persistence":{}`, `"scheduler":"sh"`
	expiry := func(value string) spec.Change { return settings(`"sysctls":{"expire_nodest_conn":` + value + `}`) }
	follower := spec.Change{Kind: spec.KindVirtualServer, Key: "other", Value: st.Service(`"port":81`, `"follow":"vi"`)}
	marked := st.Decode[spec.VirtualServer](on, hash, `"firewall_mark":7`, `"forwarding_method":"dr"`)
	usual, hostExpires := recommended.Usual(), recommended.Facts{ExpiresTemplates: true, ExpiresConnections: true, HostExpiresConnections: true}

	for name, tt := range map[string]struct {
		desired spec.Desired
		facts   recommended.Facts
		want    spec.FailureAction
	}{
		"persistence":                 {st.State(st.Web(on, persistent)), usual, spec.Quiesce},
		"templates do not expire":     {st.State(st.Web(on, persistent)), recommended.Facts{}, spec.Remove},
		"a hash needs no templates":   {st.State(st.Web(on, hash)), recommended.Facts{ExpiresConnections: true}, spec.Quiesce},
		"a removal ends nothing":      {st.State(st.Web(on, hash)), recommended.Facts{ExpiresTemplates: true}, spec.Remove},
		"a plain hash":                {st.State(st.Web(hash)), usual, spec.Remove},
		"a removal resets":            {st.State(st.Web(on, persistent), expiry("true")), usual, spec.Remove},
		"it resets those of a hash":   {st.State(st.Web(on, hash), expiry("true")), usual, spec.Remove},
		"the host makes it reset":     {st.State(st.Web(on, persistent)), hostExpires, spec.Remove},
		"follow makes it reset":       {st.State(st.Web(on, persistent, `"follow":"vi"`)), usual, spec.Remove},
		"another service follows":     {st.State(st.Web(on, persistent), follower), usual, spec.Quiesce},
		"a mark may match UDP":        {st.With(spec.Desired{}, spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: marked}), usual, spec.Remove},
		"the settings outrank a host": {st.State(st.Web(on, persistent), expiry("false")), hostExpires, spec.Quiesce},
	} {
		running, _ := recommended.Derive(tt.desired, tt.facts)

		v := running.VirtualServers["web"]
		if action, _ := v.FailureAction(spec.RealServer{}); action != tt.want {
			t.Errorf("%s: a failed server gets %s, want %s", name, action, tt.want)
		}
	}
}

// A hash quiesces only once the sysctl is on, so it must not rule the sysctl out before.
func TestAHashLetsExpiryBeDerived(t *testing.T) {
	t.Parallel()
	const hash, persistent = `"scheduler":"mh"`, `"persistence":{}`

	for name, tt := range map[string]struct {
		desired spec.Desired
		want    bool
	}{
		"a hash":                  {st.State(st.Web(on, hash)), true},
		"with persistence":        {st.State(st.Web(on, hash, persistent)), true},
		"templates do not expire": {st.State(st.Web(on, hash, persistent), settings(`"sysctls":{"expire_quiescent_template":false}`)), false},
		"a server is removed":     {st.State(st.Web(on, hash), st.Server(1, `"on_failure":"remove"`)), false},
	} {
		if s := recommended.DerivationOf(tt.desired, recommended.Facts{}).Survey.IPVSSysctls()[0]; (s.LeftOut == "") != tt.want {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

func TestInterfaceSysctls(t *testing.T) {
	t.Parallel()
	const nat = `"forwarding_method":"nat"`
	twoArmed := hostRoutes{{"10.0.0.0/24", "eth1.5", 0}}
	oneArmed := hostRoutes{{"0.0.0.0/0", "eth0", 0}}
	noForwarding := settings(`"sysctls":{"ip_forward":false}`)

	for name, tt := range map[string]struct {
		desired spec.Desired
		host    hostRoutes
		want    string
	}{
		"two-armed":  {st.State(st.Web(on, nat)), twoArmed, "[eth1/5.forwarding=1]"},
		"one-armed":  {st.State(st.Web(on, nat)), oneArmed, "[all.send_redirects=0 eth0.forwarding=1 eth0.send_redirects=0]"},
		"source NAT": {st.State(st.Web(on, nat, `"source_nat":{}`)), oneArmed, "[eth0.forwarding=1]"},
		"dr":         {st.State(st.Web(on)), oneArmed, "[]"},
		"plain":      {st.State(st.Web(nat)), oneArmed, "[]"},
		"refused":    {st.State(st.Web(on, nat), noForwarding), twoArmed, "[]"},
	} {
		var got []string
		for _, s := range recommended.InterfaceSysctls(tt.desired, tt.host, false) {
			got = append(got, fmt.Sprintf("%s=%d", strings.TrimPrefix(s.Name, "net.ipv4.conf."), s.Value))
		}
		if fmt.Sprint(got) != tt.want {
			t.Errorf("%s: %v, want %s", name, got, tt.want)
		}
	}
}

func TestOnlyADerivedDrainCanBeLeftOut(t *testing.T) {
	t.Parallel()
	for option, stays := range map[string]bool{on: false, `"drain_timeout":"5m"`: true} {
		running, values := recommended.Derive(tracking(`"http":{"port":80}`, "", option), recommended.Usual())

		if v := values.WithoutDrains(running.VRRPInstances)["vi"]; (v.DrainTimeout != nil) != stays {
			t.Errorf("with %s, drain_timeout is %v", option, v.DrainTimeout)
		}
	}
}

func TestIPv6ForwardingIsDerivedOnlyForSingleInterfaces(t *testing.T) {
	t.Parallel()
	server := spec.Change{Kind: spec.KindRealServer, Key: "web/[fd00::1]:80", Value: spec.DefaultRealServer()}
	d := st.With(spec.Desired{}, st.Web(on, `"forwarding_method":"nat"`, `"address":"2001:db8::100"`), server)

	for name, tt := range map[string]struct {
		desired            spec.Desired
		hasForceForwarding bool
		want               string
	}{
		"a new kernel": {d, true, "[net.ipv6.conf.eth1.force_forwarding]"},
		"an old one":   {d, false, "[]"},
		"refused":      {st.With(d, settings(`"sysctls":{"ipv6_forward":false}`)), true, "[]"},
	} {
		var got []string
		for _, s := range recommended.InterfaceSysctls(tt.desired, hostRoutes{{"::/0", "eth1", 0}}, tt.hasForceForwarding) {
			got = append(got, s.Name)
		}
		if fmt.Sprint(got) != tt.want {
			t.Errorf("%s: %v, want %s", name, got, tt.want)
		}
	}
}

func TestFollowIsDerivedOnADirectorThatIsAServer(t *testing.T) {
	t.Parallel()
	server, d := recommended.Facts{Addresses: []netip.Addr{st.Address(1).Addr()}}, st.State(st.Web(on))
	shared := server
	shared.SharesIPVS = true

	key := spec.ServerKey{VirtualServer: "web", Address: st.Address(1)}
	removed := st.With(d, d.RemoveServer(key, spec.DefaultDrainTimeout, time.Now())...)

	for name, tt := range map[string]struct {
		desired spec.Desired
		facts   recommended.Facts
		want    string
	}{
		"dr":                   {d, server, "vi"},
		"tunnel":               {st.State(st.Web(on, `"forwarding_method":"tunnel"`)), server, "vi"},
		"it is being removed":  {removed, server, "vi"},
		"another director":     {d, recommended.Facts{Addresses: []netip.Addr{st.Address(3).Addr()}}, ""},
		"nat":                  {st.State(st.Web(on, `"forwarding_method":"nat"`)), server, ""},
		"no instance has it":   {st.State(st.Web(on, `"address":"192.0.2.101"`)), server, ""},
		"beside anycast":       {st.With(d, st.Anycast("any", 101)), server, ""},
		"beside other IPVS":    {d, shared, ""},
		"not recommended":      {st.State(), server, ""},
		"an explicit instance": {st.State(st.Web(on, `"follow":"other"`)), server, "other"},
	} {
		if running, _ := recommended.Derive(tt.desired, tt.facts); running.VirtualServers["web"].Follow != tt.want {
			t.Errorf("%s: follow is %q, want %q", name, running.VirtualServers["web"].Follow, tt.want)
		}
	}
}

func TestOnlyALinkForAdvertsIsNotTracked(t *testing.T) {
	t.Parallel()
	const cable = `"interface":"eth1","address_options":{"192.0.2.100/24":{"interface":"eth0"}}`

	for name, tt := range map[string]struct {
		options      string
		apart, wants bool
	}{
		"a cable":              {cable, true, false},
		"the API uses it too":  {cable, false, true},
		"the VIP is there":     {on, true, true},
		"an excluded one is":   {cable + `,"excluded_addresses":[{"address":"10.0.0.1/24"}]`, true, true},
		"a route is":           {cable + `,"virtual_routes":[{"destination":"10.0.0.0/8"}]`, true, true},
		"hooks move addresses": {`"virtual_addresses":[]`, true, true},
		"an explicit true":     {cable + `,"track_primary_interface":true`, true, true},
		"a tracker":            {cable + `,"track_interfaces":{"eth1":{"weight":-5}}`, true, true},
		"not recommended":      {cable + `,"recommended":false`, true, true},
	} {
		d := st.With(spec.Desired{}, st.Instance("vi", 100, on, tt.options))
		running, _ := recommended.Derive(d, recommended.Facts{ReachedApart: map[string]bool{"vi": tt.apart}})

		if v := running.VRRPInstances["vi"]; v.TracksPrimaryInterface() != tt.wants {
			t.Errorf("%s: the interface is tracked: %t", name, !tt.wants)
		}
	}
}
