package spec

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func decodedAs[Spec any](t *testing.T, body string) (v Spec) {
	t.Helper()
	if err := Decode([]byte(body), &v); err != nil {
		t.Fatal(err)
	}
	return v
}

const sensitiveService = `{"address":"192.0.2.100","port":80,"forwarding_method":"dr","health_check":{
	"http":{"method":"POST","path":"/up?key=s3cret","headers":{"A/B":"s3cret"},"body":"s3cret",
		"additional_requests":[{"path":"/plain"},{"headers":{"C":"s3cret"}}]},
	"tcp":{"send":"s3cret"},"udp":{"send":"s3cret","send_hex":"s3cret"}},
	"notify":{"chat":{"webhook":{"url":"https://a/s3cret"}},"run":{"command":["/run","-p","s3cret"]},"bare":{"command":["/run"]}}}`

func TestHide_LeavesPlaceholdersInACopy(t *testing.T) {
	t.Parallel()
	objects := struct {
		Service Object[VirtualServer, struct{}] `json:"service"`
		Scripts []*CheckScript                  `json:"scripts"`
	}{
		Service: NewObject(decodedAs[VirtualServer](t, sensitiveService), struct{}{}),
		Scripts: decodedAs[[]*CheckScript](t, `[{"command":["/run","s3cret"]},{"content":"s3cret"},{"process":"a","arguments":["s3cret"]}]`),
	}
	before := ETag(objects)

	hidden := Hide(objects)
	if text, err := Encode(hidden); err != nil || strings.Contains(string(text), "s3cret") {
		t.Errorf("it returns %s, %v", text, err)
	}
	if ETag(objects) != before {
		t.Error("the original has changed")
	}

	const check, notify = "/service/spec/health_check", "/service/spec/notify"
	want := []string{
		"/scripts/0/command", "/scripts/1/content", "/scripts/2/arguments",
		check + "/http/additional_requests/1/headers/C", check + "/http/body", check + "/http/headers/A~1B", check + "/http/path",
		check + "/tcp/send", check + "/udp/send", check + "/udp/send_hex", notify + "/chat/webhook/url", notify + "/run/command",
	}
	if diff := cmp.Diff(want, HiddenFields(hidden)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestReveal_TrustsOnlyTheETag(t *testing.T) {
	t.Parallel()
	known := decodedAs[VirtualServer](t, sensitiveService)
	for name, tt := range map[string]struct {
		old, new string
		revealed bool
	}{
		"the same":         {"", "", true},
		"another port":     {`"port":80`, `"port":81`, true},
		"a header less":    {`{"C":"s3cret"}`, `{}`, true},
		"another header":   {`"C":"s3cret"`, `"C":"other"`, false},
		"a header more":    {`"C":"s3cret"`, `"C":"s3cret","D":"other"`, false},
		"an argument more": {`"-p",`, `"-v","-p",`, false},
	} {
		stored := decodedAs[VirtualServer](t, strings.Replace(sensitiveService, tt.old, tt.new, 1))
		want := Hide(stored)
		if tt.revealed {
			want = stored
		}
		if got := Reveal(Hide(stored), known, ETag(stored)); !Equal(got, want) {
			t.Errorf("%s: it has placeholders at %v", name, HiddenFields(got))
		}
	}
}

func TestHiddenSnapshot_HasTheDirectorsHashes(t *testing.T) {
	t.Parallel()
	service := decodedAs[VirtualServer](t, sensitiveService)
	service.Follow = "web"
	server := RealServer{Weight: 1, HealthCheck: service.HealthCheck}
	const address = "192.0.2.21:80"
	whole := &Snapshot{VirtualServers: map[string]VirtualServerSnapshot{"web": {
		Object:          NewObject(service, VirtualServerState{}),
		RealServers:     map[string]Object[RealServer, RealServerState]{address: NewObject(server, RealServerState{})},
		RealServerGroup: true,
	}}}

	hidden := Hide(whole.WithHashesOfHidden())
	for kind, key := range map[Kind]string{KindVirtualServer: "web", KindRealServerGroup: "web", KindRealServer: "web/" + address} {
		if got, want := hidden.ETagOf(kind, key), whole.ETagOf(kind, key); got != want || got == "" {
			t.Errorf("the ETag of the %s is %s, want %s", kind, got, want)
		}
	}
	if got, want := hidden.VirtualServers["web"].EditTag(), service.EditTag(); got != want {
		t.Errorf("the edit tag is %s, want %s", got, want)
	}
}

func TestWriteOnlyForms_AreValidatedWithoutQuotingThem(t *testing.T) {
	t.Parallel()
	http := func(fields string) string { return `"health_check":{"http":{` + fields + `}}` }
	webhook := func(fields string) string { return `"notify":{"a":{"webhook":{` + fields + `}}}` }
	const check, hook, headers = "/health_check/http/", "/notify/a/webhook/", `"headers_wo":{"Authorization":"s3cret"}`

	for fields, want := range map[string]string{
		http(headers + `,"headers_wo_version":1`): "",
		http(headers):                  check + "headers_wo_version",
		http(`"headers_wo_version":1`): check + "headers_wo",
		http(`"headers_wo":{"A":"s3cret\n"},"headers_wo_version":1`):                                        check + "headers_wo/A",
		http(headers + `,"headers_wo_version":1,"additional_requests":[{"headers":{"authorization":"a"}}]`): check + "headers_wo/Authorization",
		http(headers + `,"headers_wo_version":1,"basic_auth":{"username":"a","password_wo":"b"}`):           check + "basic_auth",
		http(`"path":"up?key=s3cret"`):                               check + "path",
		webhook(`"url_wo":"https://a:s3cret@a/","url_wo_version":1`): "",
		webhook(`"url_wo":"https://a/s3cret"`):                       hook + "url_wo_version",
		webhook(`"url_wo_version":1`):                                hook + "url_wo",
		webhook(`"url_wo":"a/s3cret","url_wo_version":1`):            hook + "url_wo",
		webhook(`"url":"https://a","url_wo":"b","url_wo_version":1`): hook + "url",
		webhook(`"url":"a/s3cret"`):                                  hook + "url",
		webhook(``):                                                  hook + "url",
	} {
		v := decodedAs[VirtualServer](t, `{"address":"192.0.2.100","port":80,"forwarding_method":"dr",`+fields+`}`)
		got := ""
		for _, e := range v.Validate() {
			got += e.Pointer
			if strings.Contains(e.Detail, "s3cret") {
				t.Errorf("%s: the error is %s", fields, e.Detail)
			}
		}
		if got != want {
			t.Errorf("%s: errors at %q, want %q", fields, got, want)
		}
	}
}

func TestWriteOnlyForms_DoNotAffectTheETag(t *testing.T) {
	t.Parallel()
	const body = `{"health_check":{"http":{"headers_wo":{"X":"X"},"headers_wo_version":1}},` +
		`"notify":{"a":{"webhook":{"url_wo":"https://X","url_wo_version":1}}}}`
	a, b := decodedAs[VirtualServer](t, body), decodedAs[VirtualServer](t, strings.ReplaceAll(body, "X", "Y"))
	if ETag(a) != ETag(b) || Equal(a, b) {
		t.Errorf("the ETags are %s and %s, and Equal is %t", ETag(a), ETag(b), Equal(a, b))
	}
}
