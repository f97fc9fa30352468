package keepalived

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// withScript writes a copy of /etc/keepalived that has the script s.sh.
func withScript(t *testing.T, configuration, script string) []Input {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"keepalived.conf": configuration, "s.sh": "#!/bin/sh\n" + script} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return []Input{{File: filepath.Join(dir, "keepalived.conf")}}
}

func trackingScript(script, lines string) string {
	return "vrrp_script s {\nscript " + script + "\n}\n" + instanceOf("web", 51, "track_script {\ns\n}\n"+lines)
}

func TestScriptsAreReadAndOnlyCostlyLinesDiffer(t *testing.T) {
	t.Parallel()
	const file, stops = "/etc/keepalived/s.sh", "systemctl stop keepalived"
	server := func(lines string) string {
		return "virtual_server 192.0.2.1 80 {\nprotocol TCP\nreal_server 192.0.2.2 80 {\n" + lines + "\n}\n}\n"
	}

	for name, c := range map[string]struct {
		configuration, script, want string
		costly                      bool
	}{
		"a check":        {trackingScript(file, ""), stops, "s.sh:2 stops", true},
		"it also fails":  {trackingScript(file, ""), stops + "; exit 1", "s.sh:2 stops", false},
		"a small weight": {trackingScript(file+"\nweight 2", ""), stops + "; exit 1", "s.sh:2 stops", true},
		"a large weight": {trackingScript(file+"\nweight -20", ""), stops + "; exit 1", "s.sh:2 stops", false},
		"built in":       {trackingScript(`"killall -0 keepalived"`, ""), "", "the command queries", true},
		"missing":        {trackingScript("/opt/missing.sh", ""), "", "missing.sh was not read", false},
		"inline":         {instanceOf("web", 51, `notify_fault "`+stops+`"`), "", "the command stops", false},
		"a user's hook":  {instanceOf("web", 51, "notify "+file+" app"), "mail root", "s.sh:2 sends mail", false},
		"MISC_CHECK":     {server("MISC_CHECK {\nmisc_path " + file + "\n}"), stops + "; exit 1", "s.sh:2 stops", true},
		"notify_down":    {server("notify_down " + file + "\nTCP_CHECK {\n}"), stops, "s.sh:2 stops", true},
	} {
		inputs := withScript(t, c.configuration, c.script)
		if got := textOf(converted(t, inputs)); !strings.Contains(got, c.want) {
			t.Errorf("%s: no %q in %s", name, c.want, got)
		}

		x, err := Expect(inputs)
		if err != nil {
			t.Fatal(err)
		}
		successor := map[string]spec.VRRPInstance{"web": {VirtualRouterID: 51, Priority: 90}}
		got := x.Compare(Machine{Scripts: x.of.tree.host(), Successor: successor})
		if got.Differ() != c.costly || (len(got.Scripts) == 0) != c.costly {
			t.Errorf("%s: want costly %t, got %v", name, c.costly, got)
		}
	}
}

func TestRecommendationWaitsIfAHookStartsTheService(t *testing.T) {
	t.Parallel()
	for hook, waits := range map[string]bool{
		"systemctl start nginx": true, "systemctl start openresty": true, "docker start lb": true, "systemctl start cron": false,
	} {
		result, err := ConvertRecommended(withScript(t, trackingScript(`"pgrep -x nginx"`, "notify_master /etc/keepalived/s.sh"), hook))
		if err != nil {
			t.Fatal(err)
		}

		text := textOf(result)
		if strings.Contains(text, "yield_on = []") != waits || strings.Contains(text, "remove yield_on") != waits {
			t.Errorf("%s: want yield_on to wait: %t\n%s", hook, waits, result.Main)
		}
		if !strings.Contains(textOf(result), "tcp = { port = PORT }") {
			t.Errorf("no built-in check is recommended:\n%s", result.Main)
		}
	}
}
