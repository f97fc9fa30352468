package pairtest

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const writesMetric = "lvs_ipvs_writes_total"

func TestBackupTakesOverAfterKillAndCut(t *testing.T) {
	p := newPair(t)
	p.configure(t, "")
	want := table(t, p.D2)
	probe := traffic.NewProbe(p.Client, netip.AddrPortFrom(vip.Addr(), 80), 10*time.Millisecond)
	probing, stop := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- probe.Run(probing) }()
	waitForResponses(t, probe)
	probe.Reset()

	if err := p.D1.Kill(); err != nil {
		t.Fatal(err)
	}
	if err := p.D1.Host.Cut(); err != nil {
		t.Fatal(err)
	}
	lab.Eventually(t, "d2 holds the VIP", func() bool { return holds(t, p.D2) })
	waitForResponses(t, probe)
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}
	if diff := cmp.Diff(want, table(t, p.D2)); diff != "" {
		t.Errorf("d2's table changed (-before +after):\n%s", diff)
	}
	// 3 × 200 ms + 156/256 × 200 ms = 722 ms. The wide bound only catches a takeover that failed.
	if gap := probe.Gap(); gap > 5*time.Second {
		t.Errorf("the client was not served for %s", gap)
	}
	t.Logf("largest gap %s, theoretical Active_Down_Interval 722ms", probe.Gap())

	p.D1.MustStart(t)
	if err := p.D1.Host.Restore(); err != nil {
		t.Fatal(err)
	}
	p.wantActive(t, p.D1, p.D2)
}

func TestRestartAfterKillChangesNothing(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	p.configure(t, "")
	_, specs := call(t, p.D1, http.MethodGet, "/v1/virtual-servers/web/real-servers/192.0.2.22:80", "")
	before := table(t, p.D1)
	if err := p.D1.Kill(); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(before, table(t, p.D1)); diff != "" {
		t.Errorf("the crash changed the table (-before +after):\n%s", diff)
	}
	p.D1.MustStart(t)
	p.wantActive(t, p.D1, p.D2)
	wantTable(t, p.D1, 1, 3)
	if got := metric(t, p.D1, writesMetric); got != "0" {
		t.Errorf("%s writes to the kernel's table after the restart, want 0", got)
	}
	if _, after := call(t, p.D1, http.MethodGet, "/v1/virtual-servers/web/real-servers/192.0.2.22:80",
		""); !strings.HasPrefix(after, `{"spec":{"weight":3}`) {
		t.Errorf("after the restart %s, before %s", after, specs)
	}
}

func TestStopHandsOverImmediatelyAndKeepsTheTable(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	p.configure(t, "")
	if err := p.D1.Stop(); err != nil {
		t.Fatal(err)
	}
	p.wantActive(t, p.D2, p.D1)
	wantTable(t, p.D1, 1, 3)
}

func TestUnhealthyServerGetsWeightZeroAndComesBack(t *testing.T) {
	p := newPair(t)
	p.configure(t, "")
	if err := p.RS2.Stop(); err != nil {
		t.Fatal(err)
	}
	for _, d := range p.Directors {
		wantTable(t, d, 1, 0)
	}
	if err := p.RS2.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	for _, d := range p.Directors {
		wantTable(t, d, 1, 3)
	}

	// Without retry_interval, this check would take five minutes to remove the server.
	put(t, p.D1, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"scheduler":"wrr","forwarding_method":"dr",
		"health_check":{"interval":"3s","retry_interval":"10ms","fall":100,"tcp":{}}}`)
	wantTable(t, p.D1, 1, 3)
	if err := p.RS2.Stop(); err != nil {
		t.Fatal(err)
	}
	wantTable(t, p.D1, 1, 0)
}

func TestRepeatedPutWritesNothing(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	p.configure(t, "")
	before := metric(t, p.D1, writesMetric)
	put(t, p.D1, "/v1/virtual-servers/web/real-servers/192.0.2.22:80", `{"weight":3}`)
	if after := metric(t, p.D1, writesMetric); after != before {
		t.Errorf("%s went from %s to %s", writesMetric, before, after)
	}
	put(t, p.D1, "/v1/virtual-servers/web/real-servers/192.0.2.22:80", `{"weight":4}`)
	wantTable(t, p.D1, 1, 4)
	if after := metric(t, p.D1, writesMetric); after == before {
		t.Errorf("%s stayed at %s over a change", writesMetric, before)
	}
}

func TestForeignServicesAreNotModified(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	foreign := "-A -u 192.0.2.11:53 -s rr\n"
	if _, err := p.D1.Host.Output(t.Context(), "ipvsadm", "-A", "-u", "192.0.2.11:53", "-s", "rr"); err != nil {
		t.Fatal(err)
	}
	put(t, p.D1, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"forwarding_method":"nat"}`)
	if status, response := call(t, p.D1, http.MethodDelete, "/v1/virtual-servers/web",
		""); status != http.StatusNoContent {
		t.Fatalf("DELETE answered %d: %s", status, response)
	}
	if got := table(t, p.D1); got != foreign {
		t.Errorf("the table is\n%s, want\n%s", got, foreign)
	}
}

func TestDriftIsRepaired(t *testing.T) {
	p := newPair(t)
	p.configure(t, "")
	if _, err := p.D1.Host.Output(t.Context(), "ipvsadm", "-e", "-t", "192.0.2.100:80", "-r", "192.0.2.22:80", "-g",
		"-w", "9"); err != nil {
		t.Fatal(err)
	}
	wantTable(t, p.D1, 1, 3)
	if got := metric(t, p.D1, `lvs_ipvs_drift_total{field="weight"}`); got != "1" {
		t.Errorf("drift of weight was counted %s times, want once", got)
	}
}

func TestTrackedScriptCausesFailover(t *testing.T) {
	testmark.Long(t)
	p := newPair(t)
	dir := t.TempDir()
	flag := filepath.Join(dir, "gateway-is-down")
	script := p.script(t, "gateway", "#!/bin/sh\n[ ! -e \"$1\" ]\n")
	for _, d := range p.Directors {
		// Only d1 checks the flag. The script of d2 checks a file that never exists.
		path := map[bool]string{true: flag, false: flag + "-of-d2"}[d == p.D1]
		put(t, d, "/v1/check-scripts/gateway", fmt.Sprintf(`{"command":[%q,%q],"interval":"1s","fall":1,"rise":1}`,
			script, path))
	}
	p.configure(t, `,"track_scripts":{"gateway":{"weight":-60}}`)
	if err := os.WriteFile(flag, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	p.wantActive(t, p.D2, p.D1)
	if err := os.Remove(flag); err != nil {
		t.Fatal(err)
	}
	p.wantActive(t, p.D1, p.D2)
}

func TestInlineScriptRunsWithinItsLimits(t *testing.T) {
	p := newPair(t)
	for content, want := range map[string]string{
		"#!/bin/sh\n[ $(id -u) = 0 ]\n":                      `"passing":true`,
		"#!/usr/bin/awk -f\nBEGIN { print \"low\"; exit 3 }": `"reason":"exit status 3: low (run as `,
		"#!/bin/sh\nwhile :; do :; done\n": `"reason":"signal: CPU time limit exceeded (run as root, ` +
			`without capabilities; used more CPU time than the 1s of scripts.cpu_time)"`,
	} {
		body := fmt.Sprintf(`{"content":%q,"interval":"20s"}`, content)
		if status, response := call(t, p.D1, http.MethodPut, "/v1/check-scripts/text", body); status >= 300 {
			t.Fatal(status, response)
		}
		lab.Eventually(t, "the script has run: "+content, func() bool {
			_, response := call(t, p.D1, http.MethodGet, "/v1/check-scripts/text", "")
			return strings.Contains(response, want)
		})
	}
}

func TestFeaturesThatTheHostLacksAreRejected(t *testing.T) {
	p := newPair(t)
	loose := p.script(t, "loose", "#!/bin/sh\n")
	if err := os.Chmod(loose, 0o777); err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct{ path, body, want string }{
		"an interface that does not exist": {
			"/v1/vrrp-instances/web",
			`{"virtual_router_id":51,"interface":"eth9","virtual_addresses":["192.0.2.100/24"]}`,
			`"pointer":"/interface","detail":"eth9 does not exist`,
		},
		"an address that is the machine's own": {
			"/v1/vrrp-instances/web",
			`{"virtual_router_id":51,"interface":"eth0","virtual_addresses":["192.0.2.11/24"]}`,
			`"pointer":"/virtual_addresses/0"`,
		},
		"a script that does not exist": {
			"/v1/check-scripts/gateway", fmt.Sprintf(`{"command":[%q]}`, filepath.Join(filepath.Dir(loose), "nothing")),
			`"pointer":"/command/0"`,
		},
		"a script that others can write": {
			"/v1/check-scripts/gateway", fmt.Sprintf(`{"command":[%q]}`, loose), `"pointer":"/command/0"`,
		},
		"a script outside the directory": {
			"/v1/check-scripts/gateway", `{"command":["/bin/true"]}`, `"pointer":"/command/0"`,
		},
	} {
		for _, query := range []string{"", "?dry_run=true"} {
			if status, response := call(t, p.D1, http.MethodPut, tt.path+query,
				tt.body); status != http.StatusUnprocessableEntity || !strings.Contains(response, tt.want) {
				t.Errorf("%s (%s): answered %d %s, want 422 with %s", name, query, status, response, tt.want)
			}
		}
	}
	if _, response := call(t, p.D1, http.MethodGet, "/v1/snapshot", ""); !strings.Contains(response, `"revision":0`) {
		t.Errorf("something was stored: %s", response)
	}
}

func TestWrongTokenIsRejected(t *testing.T) {
	testmark.Full(t, "httpapi.TestTokens")
	p := newPair(t)
	status, response, err := p.D1.CallAs(t.Context(), "wrong", http.MethodGet, "/v1/status", "")
	if err != nil || status != http.StatusUnauthorized {
		t.Errorf("a wrong token was answered %d: %s (%v)", status, response, err)
	}
}

// script writes an executable into the directory that both directors run scripts from.
func (p *pair) script(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(p.scripts, name)
	if err := os.WriteFile(path, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	return path
}

func waitForResponses(t *testing.T, probe *traffic.Probe) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), lab.Patience)
	defer cancel()
	if err := probe.WaitForAnswers(ctx, 5); err != nil {
		t.Fatal(err)
	}
}
