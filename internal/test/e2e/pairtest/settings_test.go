package pairtest

import (
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// settings returns the IPVS settings of a director as ipvsadm and sysctl print them.
func settings(t *testing.T, d *director.Director) string {
	t.Helper()
	var all strings.Builder
	for _, command := range []string{
		"ipvsadm -L --daemon", "ipvsadm -L --timeout", "sysctl net.ipv4.vs.conntrack net.ipv4.vs.conn_reuse_mode " +
			"net.ipv4.ip_forward",
	} {
		text, err := d.Host.Output(t.Context(), strings.Fields(command)...)
		if err != nil {
			t.Fatal(err)
		}
		all.WriteString(text)
	}
	return all.String()
}

func syncDaemon(t *testing.T, d *director.Director) string {
	t.Helper()
	text, err := d.Host.Output(t.Context(), "ipvsadm", "-L", "--daemon")
	if err != nil {
		t.Fatal(err)
	}
	state, _, _ := strings.Cut(text, " ")
	if n := strings.Count(text, "sync daemon"); n != 1 {
		return fmt.Sprintf("%d daemons", n)
	}
	return state
}

// The master sync daemon runs where the instance is active, and moves in a failover. A restart of the agent changes no
// setting. "lvs-agent release" restores what a dead agent has changed.
func TestSettingsFollowTheVRRPStateAndAreRestored(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	p.configure(t, "")
	before := settings(t, p.D1)
	for _, d := range p.Directors {
		put(t, d, "/v1/ipvs-settings",
			`{"connection_sync":{"interface":"eth0","follow":"web"},"timeouts":{"tcp":"1h"},`+
				`"sysctls":{"conntrack":true,"ip_forward":true}}`)
	}
	follow := func(when string, active, backup *director.Director) {
		t.Helper()
		lab.Eventually(t, when+": the master is where the instance is active", func() bool {
			return syncDaemon(t, active) == "master" && syncDaemon(t, backup) == "backup"
		})
	}
	follow("at first", p.D1, p.D2)
	during := settings(t, p.D1)
	if !strings.Contains(during, "Timeout (tcp tcpfin udp): 3600 120 300") ||
		!strings.Contains(during, "conntrack = 1") || !strings.Contains(during, "ip_forward = 1") {
		t.Errorf("d1's machine has\n%s", during)
	}

	if err := p.D1.Kill(); err != nil {
		t.Fatal(err)
	}
	p.D1.MustStart(t)
	p.wantActive(t, p.D1, p.D2)
	if diff := cmp.Diff(during, settings(t, p.D1)); diff != "" {
		t.Errorf("the restart changed (-before +after):\n%s", diff)
	}

	if status, response := call(t, p.D1, http.MethodPost, "/v1/vrrp-instances/web/failover",
		""); status != http.StatusOK {
		t.Fatalf("failover answered %d: %s", status, response)
	}
	follow("after the failover", p.D2, p.D1)

	if err := p.D1.Kill(); err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(p.Agent.Dir, "d1", "agent.hcl")
	if _, err := p.D1.Host.Output(t.Context(), lab.Program("lvs-agent"), "release", "--ipvs", "--config",
		file); err != nil {
		t.Fatal(err)
	}
	stayOn := strings.NewReplacer("conntrack = 0", "conntrack = 1", "ip_forward = 0", "ip_forward = 1")
	if diff := cmp.Diff(stayOn.Replace(before), settings(t, p.D1)); diff != "" {
		t.Errorf("what the dead agent left (-before +after):\n%s", diff)
	}
}
