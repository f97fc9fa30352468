package sandbox

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// The configuration is usually checked by root, which has more privileges than the service.
func TestServiceBoundsGrants(t *testing.T) {
	const unit = "LoadState=loaded\nUser=%s\nAmbientCapabilities=%s\n" +
		"CapabilityBoundingSet=cap_kill cap_setgid cap_setuid cap_net_admin cap_sys_time\n"
	for name, tt := range map[string]struct {
		output string // of systemctl
		want   string // what the service lacks
	}{
		"as an ordinary user": {fmt.Sprintf(unit, "lvs-agent", "cap_setgid cap_setuid cap_net_admin"), "sys_time, bpf"},
		"as root":             {fmt.Sprintf(unit, "root", ""), "bpf"},
		"as nobody else":      {fmt.Sprintf(unit, "", ""), "bpf"},
		"no such service":     {"LoadState=not-found\nUser=\nAmbientCapabilities=\nCapabilityBoundingSet=\n", ""},
		"another kernel":      {"LoadState=loaded\nUser=\nCapabilityBoundingSet=cap_net_admin cap_of_tomorrow\n", ""},
		"no systemd":          {"", ""},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			if tt.output != "" {
				text := fmt.Sprintf("#!/bin/sh\n/bin/cat <<'X'\n%sX\n", tt.output)
				if err := os.WriteFile(filepath.Join(dir, "systemctl"), []byte(text), 0o755); err != nil {
					t.Fatal(err)
				}
			}
			t.Setenv("PATH", dir)
			s := New(Config{Grants: []Grant{{Program: "/bin/true", Capabilities: []string{"net_admin", "sys_time", "bpf"}}}})
			got := fmt.Sprint(s.GrantErrorsOfService(t.Context()))
			if tt.want == "" && got != "[]" || !strings.Contains(got, tt.want) {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}
