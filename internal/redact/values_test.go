package redact

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestSensitive_HidesCredentialsAndKeepsOrdinaryText(t *testing.T) {
	t.Parallel()
	command := func(arguments ...string) spec.CheckScript {
		return spec.CheckScript{Command: append([]string{"/bin/check"}, arguments...)}
	}
	request := func(r spec.HTTPRequest) spec.CheckScript {
		return spec.CheckScript{Probes: spec.Probes{HTTP: &spec.HTTPCheck{HTTPRequest: r}}}
	}
	inline := spec.CheckScript{Content: "#!/bin/sh\nKEY=letmein\ncurl -H 'X-Key: k3y-0f-db' db || echo connection refused"}

	for _, tt := range []struct {
		script     spec.CheckScript
		text, want string
	}{
		{command("-p", "letmein"), "/bin/check: letmein is wrong", "/bin/check: (hidden) is wrong"},
		{command("--password=letmein"), "letmein is wrong", "(hidden) is wrong"},
		{command("-pletmein"), "letmein is wrong", "(hidden) is wrong"},
		{command("redis://user:Hunter22@db/0"), "Hunter22 is wrong", "(hidden) is wrong"},
		{command("is-active", "web"), "web is inactive", "web is inactive"},
		{command("192.0.2.100", "443"), "nothing listens on 192.0.2.100:443", "nothing listens on 192.0.2.100:443"},
		{command("::%Hunter22"), "::%Hunter22 is wrong", "(hidden) is wrong"},
		{command("2001:db8::100"), "2001:db8::100 is down", "2001:db8::100 is down"},
		{command("redis://user:Hunter22@192.0.2.21/0"), "192.0.2.21 rejects Hunter22", "192.0.2.21 rejects (hidden)"},
		{inline, "+ KEY=letmein", "+ KEY=(hidden)"},
		{inline, "k3y-0f-db: connection refused", "(hidden): connection refused"},
		{request(spec.HTTPRequest{Headers: map[string]string{"A": "Bearer T0KEN-12345"}}), "bad T0KEN-12345", "bad (hidden)"},
		{request(spec.HTTPRequest{Headers: map[string]string{"A": "Bearer T0KEN-12345"}}), "bad T0KEN…", "bad (hidden)…"},
		{request(spec.HTTPRequest{Path: "/up?status=1&key=a%2Bb%2Bc"}), "status 403: a+b+c", "status 403: (hidden)"},
		{request(spec.HTTPRequest{Body: `{"status":"up","key":"T0KEN-12345"}`}), "status 403: T0KEN-12345", "status 403: (hidden)"},
	} {
		if got := Sensitive(tt.text, tt.script); got != tt.want {
			t.Errorf("with %q, %q becomes %q, want %q", spec.SensitiveValues(tt.script), tt.text, got, tt.want)
		}
	}
}
