package machinetest

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

// The kernel unloads ip_vs only when it has no services. A module that is loaded again has another netlink family, and
// an empty table.
func TestUnloadedModuleIsLoadedAndItsTableRestored(t *testing.T) {
	d := fixture.MustSite(t, fixture.Config{Options: `resync_interval = "1s"`}, 1).Directors[0]
	d.MustStart(t)
	host := d.Host
	d.MustCall(t, http.MethodPut, "/v1/virtual-servers/web",
		`{"address":"192.0.2.100","port":80,"protocol":"tcp","scheduler":"wlc","forwarding_method":"dr"}`)
	d.MustCall(t, http.MethodPut, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", `{"weight":5}`)
	const want = "-A -t 192.0.2.100:80 -s wlc\n-a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 5\n"
	table := func() string { return run(t, host, "ipvsadm", "-Sn") }
	if got := table(); got != want {
		t.Fatalf("table is %q, want %q", got, want)
	}
	d.MustCall(t, http.MethodPut, "/v1/ipvs-settings", `{"timeouts":{"udp":"66s"}}`)
	for range 3 {
		run(t, host, "sh", "-c", "until ipvsadm -C && rmmod ip_vs_wlc ip_vs; do :; done")
		// The next request of the agent makes the kernel load the module.
		lab.Eventually(t, "the table is as wanted", func() bool { return loaded(t, host) && table() == want })
	}
	d.MustCall(t, http.MethodPut, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", `{"weight":6}`)
	if got, want := table(), strings.Replace(want, "-w 5", "-w 6", 1); got != want {
		t.Errorf("table is %q, want %q", got, want)
	}
	// moby/ipvs still has the family ID from before the reloads.
	d.MustCall(t, http.MethodPut, "/v1/ipvs-settings", `{"timeouts":{"udp":"77s"}}`)
	if got := run(t, host, "ipvsadm", "-L", "--timeout"); !strings.HasSuffix(got, " 77\n") {
		t.Errorf("ipvsadm shows %q, want a UDP timeout of 77", got)
	}
}

// loaded reports whether ip_vs is loaded. It does not run ipvsadm, which would load the module.
func loaded(t *testing.T, host *lab.Host) bool {
	t.Helper()
	return strings.Contains(run(t, host, "cat", "/proc/modules"), "ip_vs ")
}

func run(t *testing.T, host *lab.Host, command ...string) string {
	t.Helper()
	output, err := host.Output(t.Context(), command...)
	if err != nil {
		t.Fatal(err)
	}
	return output
}
