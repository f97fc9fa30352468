package spec

import (
	"net/netip"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func serverKey(id string) ServerKey {
	key, err := ParseServerKey(id)
	if err != nil {
		panic(err)
	}
	return key
}

// cluster is a director with an instance, a service with two servers, and a script.
func cluster() Desired {
	d := Desired{Revision: 7}.Clone()
	d.VRRPInstances["web"] = goodInstance()
	d.VirtualServers["web"] = goodService()
	d.RealServers.Put(serverKey("web/192.0.2.22:80"), DefaultRealServer())
	d.RealServers.Put(serverKey("web/192.0.2.21:80"), DefaultRealServer())
	d.CheckScripts["gateway"] = goodScript()
	server := goodScript()
	server.Command = []string{"/etc/lvs-agent/scripts/check", "--port=${port}"}
	d.CheckScripts["server"] = server
	return d
}

func TestFitVRRPInstance(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		name   string
		change func(*VRRPInstance)
		want   Fit
	}{
		"the instance itself": {"web", func(*VRRPInstance) {}, Fit{}},
		"another one": {"mail", func(v *VRRPInstance) {
			v.VirtualRouterID, v.VirtualAddresses = 52, []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24")}
		}, Fit{}},
		"same id on another interface": {"mail", func(v *VRRPInstance) {
			v.Interface, v.VirtualAddresses = "eth1", []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24")}
		}, Fit{}},
		"same id on the interface": {"mail", func(v *VRRPInstance) {
			v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24")}
		}, Fit{Conflicts: one("/virtual_router_id", `51 is used for IPv4 by VRRP instance "web" on eth0: use another ID`)}},
		"12 same id in the other family": {"mail", func(v *VRRPInstance) {
			v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("fe80::51/64")}
		}, Fit{}},
		"same address": {"mail", func(v *VRRPInstance) {
			v.VirtualRouterID = 52
			v.VirtualAddresses = []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24"), netip.MustParsePrefix("192.0.2.100/32")}
		}, Fit{Conflicts: one("/virtual_addresses/1", `192.0.2.100 belongs to VRRP instance "web": an address can be in only one instance`)}},
		"a service on an address without accept_mode": {"web", func(v *VRRPInstance) { v.AcceptMode = new(false) }, Fit{}},
		"tracked script": {"web", func(v *VRRPInstance) { v.TrackScripts = map[string]Track{"gateway": {}} }, Fit{}},
		"tracked scripts that are missing": {"web", func(v *VRRPInstance) {
			v.TrackScripts = map[string]Track{"gateway": {}, "b": {}, "a": {}}
		}, Fit{Unresolved: FieldErrors{
			{"/track_scripts/a", `check script "a" does not exist on this director: create it first`},
			{"/track_scripts/b", `check script "b" does not exist on this director: create it first`},
		}}},
		"tracked script that names the server it checks": {"web", func(v *VRRPInstance) {
			v.TrackScripts = map[string]Track{"server": {}}
		}, Fit{Conflicts: one("/track_scripts/server", `the command of check script "server" refers to the real server that it checks (${address}, ${port}), and an instance has no real server: track another script`)}},
		"tracked virtual server": {"web", func(v *VRRPInstance) { v.TrackVirtualServers = map[string]Track{"web": {}} }, Fit{}},
		"tracked virtual server that is missing": {"web", func(v *VRRPInstance) { v.TrackVirtualServers = map[string]Track{"dns": {}} },
			Fit{Unresolved: one("/track_virtual_servers/dns", `virtual server "dns" does not exist on this director: create it first`)}},
		"references in another case": {"web", func(v *VRRPInstance) {
			v.TrackVirtualServers, v.TrackScripts = map[string]Track{"WEB": {}}, map[string]Track{"Gateway": {}}
		}, Fit{Conflicts: FieldErrors{
			{"/track_scripts/Gateway", `check script "Gateway" does not exist on this director: write "gateway", as it is named there`},
			{"/track_virtual_servers/WEB", `virtual server "WEB" does not exist on this director: write "web", as it is named there`},
		}}},
		"a name that differs in case alone": {"Web", func(v *VRRPInstance) {
			v.VirtualRouterID, v.VirtualAddresses = 52, []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24")}
		}, Fit{Conflicts: one("/name", `VRRP instance "web" exists and differs only in case: use another name`)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := goodInstance()
			tt.change(&v)
			if diff := cmp.Diff(tt.want, cluster().FitVRRPInstance(tt.name, v)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestFitCheckScript_RejectsPlaceholdersWithoutAServer(t *testing.T) {
	t.Parallel()
	d := cluster()
	script := d.CheckScripts["server"]
	if diff := cmp.Diff(Fit{}, d.FitCheckScript("gateway", script)); diff != "" {
		t.Errorf("nobody tracks it (-want +got):\n%s", diff)
	}
	v := d.VRRPInstances["web"]
	v.TrackScripts = map[string]Track{"gateway": {}}
	d.VRRPInstances["web"] = v
	want := Fit{Conflicts: one("/command", `${address} and ${port} refer to a real server, and VRRP instance "web", which tracks the script, has none: use literal values, or a separate script for the health check`)}
	if diff := cmp.Diff(want, d.FitCheckScript("gateway", script)); diff != "" {
		t.Errorf("an instance tracks it (-want +got):\n%s", diff)
	}
}

func TestFit_NamesAreUniqueWithoutRegardToCase(t *testing.T) {
	t.Parallel()
	d := cluster()
	v := d.VRRPInstances["web"]
	v.SyncGroup = "VG_1"
	d.VRRPInstances["web"] = v
	v.VirtualRouterID, v.VirtualAddresses, v.SyncGroup = 52, []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24")}, "vg_1"
	service := goodService()
	service.Port = 81
	got := []Fit{d.FitVRRPInstance("mail", v), d.FitVirtualServer("WEB", service), d.FitCheckScript("GateWay", goodScript()), d.FitCheckScript("gateway", goodScript())}
	want := []Fit{
		{Conflicts: one("/sync_group", `VRRP instance "web" is in "VG_1", which differs only in case: use the same spelling for both`)},
		{Conflicts: one("/name", `virtual server "web" exists and differs only in case: use another name`)},
		{Conflicts: one("/name", `check script "gateway" exists and differs only in case: use another name`)},
		{},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestFitVRRPInstance_SyncGroupMayChangeItsCase(t *testing.T) {
	t.Parallel()
	d := cluster()
	web := d.VRRPInstances["web"]
	web.SyncGroup = "vg_1"
	mail := web
	mail.VirtualRouterID, mail.VirtualAddresses = 52, []netip.Prefix{netip.MustParsePrefix("192.0.2.101/24")}
	d.VRRPInstances["web"], d.VRRPInstances["mail"] = web, mail
	for _, name := range []string{"web", "mail"} {
		v := d.VRRPInstances[name]
		v.SyncGroup = "VG_1"
		if fit := d.FitVRRPInstance(name, v); fit.Conflicts != nil {
			t.Errorf("%s: %v", name, fit.Conflicts)
		}
		d.VRRPInstances[name] = v
	}
}

func TestFitVirtualServer_AllowsAnAddressWithoutAcceptMode(t *testing.T) {
	t.Parallel()
	d := cluster()
	v := d.VRRPInstances["web"]
	v.AcceptMode = new(false)
	d.VRRPInstances["web"] = v
	if diff := cmp.Diff(Fit{}, d.FitVirtualServer("web", goodService())); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestFitVirtualServer(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		name   string
		change func(*VirtualServer)
		want   Fit
	}{
		"the service itself":    {"web", func(*VirtualServer) {}, Fit{}},
		"on another port":       {"mail", func(v *VirtualServer) { v.Port = 25 }, Fit{}},
		"over another protocol": {"dns", func(v *VirtualServer) { v.Protocol = UDP }, Fit{}},
		"same address and port": {"other", func(*VirtualServer) {}, Fit{
			Conflicts: one("/address", `tcp:192.0.2.100:80 is served by virtual server "web": a service can have only one owner`)}},
		"a port that its servers do not have": {"web", func(v *VirtualServer) { v.Port = 8080 }, Fit{Conflicts: FieldErrors{
			{"/real_servers/192.0.2.21:80", `real server 192.0.2.21:80 would no longer be valid: forwarding_method "dr" keeps the port: use the service's port 8080, or nat`},
			{"/real_servers/192.0.2.22:80", `real server 192.0.2.22:80 would no longer be valid: forwarding_method "dr" keeps the port: use the service's port 8080, or nat`},
		}}},
		"a port that its servers need not have": {"web", func(v *VirtualServer) { v.Port, v.ForwardingMethod = 8080, NAT }, Fit{}},
		"a real server as sorry server": {"web", sorry("192.0.2.22:80", ""), Fit{Conflicts: one("/real_servers/192.0.2.22:80",
			"real server 192.0.2.22:80 would no longer be valid: 192.0.2.22:80 is the service's sorry server: it cannot also be one of its real servers")}},
		"script": {"web", func(v *VirtualServer) {
			check := DefaultHealthCheck()
			check.Script = &ScriptCheck{Name: "gateway"}
			v.HealthCheck = &check
		}, Fit{}},
		"script that is missing": {"web", func(v *VirtualServer) {
			check := DefaultHealthCheck()
			check.Script = &ScriptCheck{Name: "db"}
			v.HealthCheck = &check
		}, Fit{Unresolved: one("/health_check/script/name", `check script "db" does not exist on this director: create it first`)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			v := goodService()
			tt.change(&v)
			if diff := cmp.Diff(tt.want, cluster().FitVirtualServer(tt.name, v)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestFitRealServer(t *testing.T) {
	t.Parallel()
	nat := cluster()
	service := nat.VirtualServers["web"]
	service.ForwardingMethod = NAT
	nat.VirtualServers["web"] = service
	for name, tt := range map[string]struct {
		in     Desired
		id     string
		server RealServer
		want   Fit
	}{
		"good":                 {cluster(), "web/192.0.2.23:80", RealServer{}, Fit{}},
		"another port":         {cluster(), "web/192.0.2.23:8080", RealServer{}, Fit{Conflicts: one("/port", `forwarding_method "dr" keeps the port: use the service's port 80, or nat`)}},
		"another port, by NAT": {nat, "web/192.0.2.23:8080", RealServer{}, Fit{}},
		"another family": {nat, "web/[2001:db8::1]:80", RealServer{}, Fit{Conflicts: one("/address",
			"2001:db8::1 is not IPv4 like the service: use a server of that family, or the forwarding method tunnel")}},
		"script that is missing": {cluster(), "web/192.0.2.23:80", RealServer{HealthCheck: &HealthCheck{Script: &ScriptCheck{Name: "db"}}}, Fit{
			Unresolved: one("/health_check/script/name", `check script "db" does not exist on this director: create it first`)}},
		"service that is missing": {cluster(), "mail/192.0.2.23:80", RealServer{}, Fit{Unresolved: one("/virtual_server",
			`virtual server "mail" does not exist on this director: create it first`)}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if diff := cmp.Diff(tt.want, tt.in.FitRealServer(serverKey(tt.id), tt.server)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

func TestDesiredWith_DoesNotChangeTheReceiver(t *testing.T) {
	t.Parallel()
	before := cluster()
	after, err := before.With(
		Change{Kind: KindVRRPInstance, Key: "web"},
		Change{Kind: KindVirtualServer, Key: "mail", Value: goodService()},
		Change{Kind: KindRealServer, Key: "web/192.0.2.21:80", Value: RealServer{Weight: 9}},
		Change{Kind: KindRealServer, Key: "web/192.0.2.22:80"},
		Change{Kind: KindRealServer, Key: "web/192.0.2.99:80"}, // does not exist, and is not created
		Change{Kind: KindCheckScript, Key: "b", Value: goodScript()},
	)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(cluster(), before, netipTypes); diff != "" {
		t.Errorf("the receiver (-want +got):\n%s", diff)
	}
	want := cluster()
	delete(want.VRRPInstances, "web")
	want.VirtualServers["mail"] = goodService()
	want.RealServers.Delete(serverKey("web/192.0.2.22:80"))
	want.RealServers.Put(serverKey("web/192.0.2.21:80"), RealServer{Weight: 9})
	want.CheckScripts["b"] = goodScript()
	if diff := cmp.Diff(want, after, netipTypes); diff != "" {
		t.Errorf("the result (-want +got):\n%s", diff)
	}
}

func TestDesiredWith_RejectsInvalidChanges(t *testing.T) {
	t.Parallel()
	for _, c := range []Change{
		{Kind: "router", Key: "web"},
		{Kind: KindVirtualServer, Key: "web", Value: RealServer{}},
		{Kind: KindRealServer, Key: "192.0.2.21:80", Value: RealServer{}},
	} {
		if after, err := cluster().With(c); err == nil || after.VirtualServers != nil {
			t.Errorf("%+v: %+v, %v", c, after, err)
		}
	}
}

func TestServersOf_AreInOrder(t *testing.T) {
	t.Parallel()
	d := cluster()
	d.RealServers.Put(serverKey("web/192.0.2.3:80"), DefaultRealServer())
	d.RealServers.Put(serverKey("mail/192.0.2.1:25"), DefaultRealServer())
	want := []ServerKey{serverKey("web/192.0.2.3:80"), serverKey("web/192.0.2.21:80"), serverKey("web/192.0.2.22:80")}
	if diff := cmp.Diff(want, d.ServersOf("web"), netipTypes); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
