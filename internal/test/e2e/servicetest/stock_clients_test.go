//go:build stock

package servicetest

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// allowedClients restricts the tutorial's service to the client that the later steps use.
func (s *stockSite) allowedClients(t *testing.T, g guide) {
	if !s.responds(t, s.stranger, webService) {
		t.Fatal("the stranger is not served before the restriction")
	}
	file := filepath.Join(g.shell.Dir(), "web.tf")
	text, err := os.ReadFile(file)
	restricted := strings.Replace(string(text), "health_check", "clients = { allow = [\"192.0.2.4/32\"] }\nhealth_check", 1)
	must(t, err, os.WriteFile(file, []byte(restricted), 0o600))
	g.run(t, guideCommand{prompt: "$", line: "terraform apply -auto-approve -var interface=eth0", prints: "1 changed"})
	s.wantOnlyAllowedClientServed(t)
}

// wantOnlyAllowedClientServed checks the web service on each director.
func (s *stockSite) wantOnlyAllowedClientServed(t *testing.T) {
	t.Helper()
	for _, m := range s.running {
		s.alone(t, m, func() {
			s.wantServedBy(t, m, s.near, webService)
			if s.responds(t, s.stranger, webService) {
				t.Errorf("%s serves a client that is not allowed", m.Name())
			}
		})
	}
	s.wantOneHolder(t)
}
