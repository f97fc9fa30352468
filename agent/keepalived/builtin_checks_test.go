package keepalived

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestCommandsBecomeBuiltInChecksOnlyWithTheSameMeaning(t *testing.T) {
	t.Parallel()
	const anyStatus, noError = `"expected_status":["200-599"]`, `"expected_status":["200-399"]`
	for line, want := range map[string]string{
		"/bin/systemctl is-active --quiet haproxy":   `"unit":"haproxy.service"`,
		"systemctl -q is-active postgresql@15.mount": `"unit":"postgresql@15.mount"`,
		"systemctl is-active a b":                    "",
		"systemctl is-active nginx*":                 "",
		"systemctl --user is-active a":               "",
		"systemctl status haproxy":                   "",
		"/opt/own/systemctl is-active a":             "",

		"/bin/nc -z localhost 6443":     `"tcp":{"port":6443}`,
		"nc -zvw 2 127.0.0.2 80":        `"tcp":{"address":"127.0.0.2","port":80},"timeout":"2s"`,
		"nc -z -w1 ::1 80":              `"tcp":{"address":"::1","port":80}`,
		"nc localhost 80":               "",
		"nc -zu localhost 53":           "",
		"nc -z localhost 80-90":         "",
		"nc -z 192.0.2.100 80":          "",
		"nc -z -w 1m localhost 80":      "",
		"nc -z localhost 80 >/dev/null": "",

		"/usr/bin/curl -fs http://127.0.0.1/":           `"http":{"port":80,` + noError + `}`,
		"curl -s -o /dev/null 127.0.0.1:8404/up?full=1": `"http":{"port":8404,"path":"/up?full=1",` + anyStatus + `}`,
		"curl --fail --head --max-time 0.5 localhost":   `"http":{"port":80,"host":"localhost","method":"HEAD",` + noError + `},"timeout":"500ms"`,
		"curl -sfk https://127.0.0.1:6443/healthz":      `"http":{"port":6443,"path":"/healthz","tls":{"verify":false},` + noError + `}`,
		"curl -f https://localhost":                     `"http":{"port":443,"host":"localhost","tls":{},` + noError + `}`,
		"curl -fL http://localhost/":                    "",
		"curl -o /tmp/page http://localhost/":           "",
		"curl http://user:secret@localhost/":            "",
		"curl http://localhost/[1-3]":                   "",
		"curl ftp://localhost/":                         "",
		"curl http://example.com/":                      "",
	} {
		check, ok := builtInFor(programOf(line))
		if ok != (want != "") {
			t.Errorf("%s is converted: %t", line, ok)
		}
		if !ok || want == "" {
			continue
		}
		got := spec.DefaultCheckScript()
		got.Unit, got.Probes, got.Timeout = check.unit, check.probes, check.timeout
		if got.Timeout == 0 {
			got.Timeout = got.Interval
		}
		if !spec.Equal(got, spectest.Decode[spec.CheckScript](want)) {
			text, _ := spec.Encode(got)
			t.Errorf("%s becomes %s, want %s", line, text, want)
		}
	}
}
