package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"
)

// HTTPCheck sends a sequence of HTTP or HTTPS requests. Every response must match its expectations.
type HTTPCheck struct {
	Address              netip.Addr          `json:"address,omitzero" required:"false" doc:"destination address; defaults to the server's"`
	Port                 *int                `json:"port,omitzero" required:"false" minimum:"1" maximum:"65535" doc:"destination port; defaults to the server's"`
	Version              HTTPVersion         `json:"version" enum:"1.1,2" required:"false" default:"1.1" doc:"HTTP version; without TLS, 2 uses prior knowledge (RFC 9113 §3.3)"`
	TLS                  *TLSCheck           `json:"tls,omitzero" required:"false" doc:"use TLS; plaintext if omitted"`
	BasicAuth            *BasicAuth          `json:"basic_auth,omitzero" required:"false" doc:"HTTP basic authentication (RFC 7617)"`
	SecretHeaders        SecretHeaders       `json:"headers_wo,omitempty" required:"false" doc:"additional headers of every request, each at most 8 KiB; write-only"`
	SecretHeadersVersion int                 `json:"headers_wo_version,omitzero" required:"false" doc:"version number that you choose for headers_wo, which requires one; returned in responses"`
	FollowRedirects      bool                `json:"follow_redirects,omitzero" required:"false" doc:"whether to follow redirects on the same server; otherwise the redirect itself is checked"`
	HTTPRequest                              // the first
	AdditionalRequests   []AdditionalRequest `json:"additional_requests,omitempty" required:"false" doc:"further requests, each on its own connection, at most 16; all must pass in every round"`
}

// HTTPRequest is one request and its expected response.
type HTTPRequest struct {
	Method         string            `json:"method" enum:"GET,HEAD,POST,PUT,OPTIONS" required:"false" default:"GET" doc:"method of the request"`
	Path           string            `json:"path" required:"false" default:"/" doc:"path and query of the request, at most 8 KiB"`
	Host           string            `json:"host,omitempty" required:"false" doc:"Host header, with an optional port; defaults to the destination address and port"`
	Headers        map[string]string `json:"headers,omitempty" required:"false" doc:"additional request headers, each at most 8 KiB; put credentials in headers_wo"`
	Body           string            `json:"body,omitempty" required:"false" doc:"body of the request, at most 64 KiB, with POST and PUT"`
	ExpectedStatus []StatusRange     `json:"expected_status" required:"false" doc:"status codes and ranges that pass, such as 204 or 200-299; the default is 200-299"`
	ExpectedBody   string            `json:"expected_body,omitempty" required:"false" doc:"text that the response body must contain, at most 4 KiB"`
	ExpectedMatch  string            `json:"expected_match,omitempty" required:"false" doc:"regular expression (RE2) that must match somewhere in the response body, at most 512 bytes"`
	ExpectedJSON   map[string]string `json:"expected_json,omitempty" required:"false" doc:"values that the JSON response body must have at JSON pointers (RFC 6901), such as /status"`
	// UnexpectedMatch is the negation of ExpectedMatch. Both may be set.
	UnexpectedMatch string `json:"unexpected_match,omitempty" required:"false" doc:"regular expression (RE2) that must not match anywhere in the response body, at most 512 bytes"`
	ExpectedDigest  Digest `json:"expected_digest,omitempty" required:"false" doc:"MD5 or SHA-256 digest of the response body, as 32 or 64 hexadecimal digits"`
}

// AdditionalRequest is a request after the first.
type AdditionalRequest struct{ HTTPRequest }

// HTTPVersion is a version of HTTP.
type HTTPVersion string

// The versions of HTTP that a check may speak.
const (
	HTTP11 HTTPVersion = "1.1"
	HTTP2  HTTPVersion = "2"
)

// HTTPVersions lists every HTTPVersion.
func HTTPVersions() []string { return []string{string(HTTP11), string(HTTP2)} }

// BasicAuth has the user and password of basic authentication.
type BasicAuth struct {
	Username        string `json:"username" doc:"name of the user"`
	Password        Secret `json:"password_wo,omitempty" required:"false" doc:"password of the user; required and write-only"`
	PasswordVersion int    `json:"password_wo_version,omitzero" required:"false" doc:"version number that you choose for password_wo; returned in responses"`
}

// Size limits of a check, in bytes.
const (
	maxCheckBody  = 64 << 10
	maxCheckText  = 4 << 10
	maxCheckMatch = 512
	maxCheckLine  = 8 << 10 // of a request line or header; servers reject longer ones
)

// Limits on the number of items in a check.
const (
	maxAdditionalRequests = 16
	maxJSONValues         = 32
)

// HTTPMethods lists the methods that a check may use.
func HTTPMethods() []string {
	return []string{http.MethodGet, http.MethodHead, http.MethodPost, http.MethodPut, http.MethodOptions}
}

// DefaultHTTPCheck returns an HTTP check with all defaults applied.
func DefaultHTTPCheck() HTTPCheck {
	return HTTPCheck{Version: HTTP11, HTTPRequest: DefaultHTTPRequest()}
}

// DefaultHTTPRequest returns a request with all defaults applied.
func DefaultHTTPRequest() HTTPRequest {
	return HTTPRequest{Method: http.MethodGet, Path: "/", ExpectedStatus: []StatusRange{{First: 200, Last: 299}}}
}

// UnmarshalJSONFrom fills in the defaults.
func (v *HTTPCheck) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain HTTPCheck
	*v = DefaultHTTPCheck()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// UnmarshalJSONFrom fills in the defaults.
func (v *AdditionalRequest) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain AdditionalRequest
	v.HTTPRequest = DefaultHTTPRequest()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// Requests returns all requests in the order in which they are sent.
func (v *HTTPCheck) Requests() []HTTPRequest {
	all := []HTTPRequest{v.HTTPRequest}
	for _, more := range v.AdditionalRequests {
		all = append(all, more.HTTPRequest)
	}
	return all
}

// Validate reports all invalid fields.
func (v *HTTPCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.checkTarget(v.Address, v.Port)
	errs.oneOf("/version", string(v.Version), HTTPVersions())
	errs = append(errs, v.validate()...)

	if len(v.AdditionalRequests) > maxAdditionalRequests {
		errs.add("/additional_requests", "%d requests follow the first: use at most %d", len(v.AdditionalRequests), maxAdditionalRequests)
		return errs
	}
	for i, more := range v.AdditionalRequests {
		errs = append(errs, more.validate().Under(fmt.Sprintf("/additional_requests/%d", i))...)
	}

	v.validateSecretHeaders(&errs)
	if v.BasicAuth != nil {
		errs = append(errs, v.BasicAuth.Validate().Under("/basic_auth")...)
		errs.authorizedTwice(append(v.Requests(), HTTPRequest{Headers: v.SecretHeaders.Values()}))
	}
	if v.TLS != nil {
		errs = append(errs, v.TLS.Validate().Under("/tls")...)
	}
	return errs
}

func (v *HTTPCheck) validateSecretHeaders(errs *FieldErrors) {
	const at = "/headers_wo"
	errs.versionedSecret(at, Secret(v.SecretHeaders), v.SecretHeadersVersion)

	secret := v.SecretHeaders.Values()
	errs.headers(at, secret)
	for _, name := range slices.Sorted(maps.Keys(secret)) {
		isSame := func(other string) bool { return strings.EqualFold(name, other) }
		hasIt := func(r HTTPRequest) bool { return slices.ContainsFunc(slices.Collect(maps.Keys(r.Headers)), isSame) }
		if slices.ContainsFunc(v.Requests(), hasIt) {
			errs.add(pointer(at, name), "headers also sets %q: remove it there", name)
		}
	}
}

// ShownPath returns the path for a message.
func (v *HTTPRequest) ShownPath() string { return Hide(*v).Path }

// authorizedTwice reports requests that have an Authorization header in addition to basic authentication.
func (e *FieldErrors) authorizedTwice(requests []HTTPRequest) {
	for _, request := range requests {
		for name := range request.Headers {
			if http.CanonicalHeaderKey(name) == "Authorization" {
				e.add("/basic_auth", "the header %s also sets credentials: remove one of them", name)
				return
			}
		}
	}
}

// Validate reports all invalid fields.
func (v *BasicAuth) Validate() FieldErrors {
	var errs FieldErrors
	control := func(r rune) bool { return r < ' ' || r == 0x7f }
	switch {
	case v.Username == "" || strings.Contains(v.Username, ":") || strings.ContainsFunc(v.Username, control):
		errs.add("/username", "%q is not a valid user name: it cannot be empty or contain ':' or control characters", v.Username)
	case v.Password == "":
		errs.add("/password_wo", "a password is required, because none is stored")
	case strings.ContainsFunc(string(v.Password), control):
		errs.add("/password_wo", "the password has a control character, which cannot be sent")
	}

	errs.short("/username", v.Username)
	errs.short("/password_wo", string(v.Password))
	return errs
}

// validate reports everything that is wrong with a request.
func (v *HTTPRequest) validate() FieldErrors {
	var errs FieldErrors
	errs.oneOf("/method", v.Method, HTTPMethods())
	errs.atMost("/path", v.Path, maxCheckLine)
	errs.short("/host", v.Host)
	if len(v.Path) <= maxCheckLine && !requestable(v.Path) {
		errs.add("/path", "%q is not a path: begin with '/', without white space or '#', and '%%' only before two hexadecimal digits",
			v.ShownPath())
	}
	if len(v.Host) <= maxCheckText && !isHost(v.Host) {
		errs.add("/host", "%q is not a host: write a name or address, with a port if needed, such as www.example.com:8080", v.Host)
	}

	errs.headers("/headers", v.Headers)
	switch {
	case len(v.Body) > maxCheckBody:
		errs.add("/body", "the body has %d bytes: use at most %d", len(v.Body), maxCheckBody)
	case v.Body != "" && v.Method != http.MethodPost && v.Method != http.MethodPut:
		errs.add("/method", "%s has no body: use POST or PUT, or remove the body", v.Method)
	}

	v.validateExpectations(&errs)
	return errs
}

// validateExpectations reports what is wrong with the expected response.
func (v *HTTPRequest) validateExpectations(errs *FieldErrors) {
	if len(v.ExpectedStatus) == 0 {
		errs.add("/expected_status", "the list is empty, so no response could pass: add a code or range, such as 200-299")
	}
	for i, r := range v.ExpectedStatus {
		if r == (StatusRange{}) {
			errs.add(fmt.Sprintf("/expected_status/%d", i), "it is not a range of status codes: write 204 or 200-299")
			continue
		}
		if r.First < 100 || r.Last > 599 || r.First > r.Last {
			errs.add(fmt.Sprintf("/expected_status/%d", i), "%s is not a range of status codes: use 100 to 599, with the lower code first", r)
		}
	}

	needsBody := v.ExpectsBody() || v.ExpectedDigest != ""
	if v.Method == http.MethodHead && needsBody {
		errs.add("/method", "a response to HEAD has no body to check: use GET")
	}
	errs.short("/expected_body", v.ExpectedBody)
	errs.match("/expected_match", v.ExpectedMatch)
	errs.match("/unexpected_match", v.UnexpectedMatch)
	errs.digest("/expected_digest", v.ExpectedDigest)
	errs.jsonValues("/expected_json", v.ExpectedJSON)
}

// ExpectsBody reports whether the text of the response body is examined. A digest does not need it.
func (v *HTTPRequest) ExpectsBody() bool {
	return v.ExpectedBody != "" || v.ExpectedMatch != "" || v.UnexpectedMatch != "" || len(v.ExpectedJSON) > 0
}

// jsonValues reports invalid JSON pointers (RFC 6901), and values that are too long.
func (e *FieldErrors) jsonValues(at string, values map[string]string) {
	if len(values) > maxJSONValues {
		e.add(at, "%d values are expected: use at most %d", len(values), maxJSONValues)
		return
	}

	for _, where := range slices.Sorted(maps.Keys(values)) {
		if !jsontext.Pointer(where).IsValid() {
			e.add(pointer(at, where), "%q is not a JSON pointer (RFC 6901): write /status or /checks/0/state, "+
				"with ~1 for a '/' and ~0 for a '~' in a name", where)
			continue
		}
		e.short(pointer(at, where), values[where])
	}
}

// headers reports headers that cannot be sent, and those that other fields of the request set.
func (e *FieldErrors) headers(at string, headers map[string]string) {
	seen := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		canonical := http.CanonicalHeaderKey(name)
		switch other, twice := seen[canonical]; {
		case !httpguts.ValidHeaderFieldName(name):
			e.add(pointer(at, name), "%q is not a valid header name: use letters, digits and '-'", name)
		case canonical == "Host":
			e.add(pointer(at, name), "the Host header has its own field: use host")
		case canonical == "Content-Length", canonical == "Transfer-Encoding", canonical == "Connection", canonical == "Trailer":
			e.add(pointer(at, name), "the agent sets the header %s itself: remove it", canonical)
		case twice:
			e.add(pointer(at, name), "%s and %s are the same header: remove one", other, name)
		case !httpguts.ValidHeaderFieldValue(headers[name]):
			e.add(pointer(at, name), "a header value must be one line without control characters")
		default:
			e.atMost(pointer(at, name), headers[name], maxCheckLine)
		}
		seen[canonical] = name
	}
}

// match validates an optional regular expression.
func (e *FieldErrors) match(at, expression string) {
	if len(expression) > maxCheckMatch {
		e.add(at, "the regular expression has %d bytes: use at most %d", len(expression), maxCheckMatch)
		return
	}
	if _, err := regexp.Compile(expression); err != nil {
		e.add(at, "%s: use RE2 syntax", strings.TrimPrefix(err.Error(), "error parsing regexp: "))
	}
}

// isHost reports whether a text is a valid Host header that has no other part of a URL.
func isHost(text string) bool {
	return httpguts.ValidHostHeader(text) && !strings.ContainsAny(text, "/@?#%")
}

// requestable reports whether a path and query are valid in an HTTP request without escaping.
func requestable(path string) bool {
	if !strings.HasPrefix(path, "/") || strings.ContainsAny(path, " \r\n\t#") {
		return false
	}
	_, err := url.ParseRequestURI(path)
	return err == nil
}

func (v *HTTPCheck) describe() kindCheck {
	secrets := versioned("/headers_wo", (*Secret)(&v.SecretHeaders), v.SecretHeadersVersion)
	if auth := v.BasicAuth; auth != nil {
		secrets = append(secrets, secretField{"/basic_auth/password_wo", &auth.Password, auth.PasswordVersion})
	}
	secrets = append(secrets, under("/tls", v.TLS.secrets())...)
	return kindCheck{validate: v.Validate, address: v.Address, port: v.Port, connects: true, secrets: secrets,
		tls: []*TLSCheck{v.TLS}}
}
