package probe

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The maximum size of a response. A health check page is small, so a larger one indicates a wrong path or a broken server.
const (
	maxHeader = 64 << 10
	maxBody   = 1 << 20
)

// userAgent identifies checks in the server's log.
const userAgent = "lvs-agent"

// maxRedirects is the maximum number of consecutive redirects.
const maxRedirects = 10

// httpProbe succeeds if all requests get the expected responses in time.
type httpProbe struct {
	dial  dialFunc
	check spec.HTTPCheck
}

// Probe implements kind.
func (p httpProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	server = probeAddress(server, p.check.Address, p.check.Port)
	requests := p.check.Requests()
	for _, request := range requests {
		err := p.request(ctx, server, request)
		switch {
		case err != nil && len(requests) > 1:
			return fmt.Errorf("%s: %w", oneLine(request.ShownPath()), err)
		case err != nil:
			return err
		}
	}
	return nil
}

// request sends a request and checks the response.
func (p httpProbe) request(ctx context.Context, server netip.AddrPort, of spec.HTTPRequest) error {
	return p.exchange(ctx, server, of, func(response *http.Response) error { return p.checkResponse(ctx, of, response) })
}

// exchange sends a request, and passes the response to read.
func (p httpProbe) exchange(ctx context.Context, server netip.AddrPort, of spec.HTTPRequest, read func(*http.Response) error) error {
	request, err := p.newRequest(ctx, server, of)
	if err != nil {
		return fmt.Errorf("the path %q cannot be requested", oneLine(of.ShownPath()))
	}

	var transport http.RoundTripper = plainTransport{p.dial, server}
	if !isPlain(p.check, request) {
		requestCtx, done := context.WithCancel(ctx)
		defer done()

		full, err := p.transport(requestCtx, server, of)
		if err != nil {
			return err
		}
		defer full.CloseIdleConnections()
		transport = full
	}

	response, err := p.send(transport, request)
	if err != nil {
		return httpReason(ctx, err)
	}
	defer func() { _ = response.Body.Close() }() // it was only read

	return read(response)
}

func (p httpProbe) checkResponse(ctx context.Context, of spec.HTTPRequest, response *http.Response) error {
	if p.check.Version == spec.HTTP2 && response.ProtoMajor != 2 {
		return errNotHTTP2
	}
	if !expectedStatus(of, response.StatusCode) {
		if isPatroniStandby(of, response) {
			return StandbyError{Reason: errors.New("standby: Patroni reports a replica")}
		}
		notesOf(ctx).errorResponse.Store(true)
		notesOf(ctx).unexpected.Store(response.StatusCode < http.StatusInternalServerError)

		failure := fmt.Errorf("status %d, want %s", response.StatusCode, spec.Join(of.ExpectedStatus, ", "))
		if response.StatusCode >= http.StatusMultipleChoices && response.StatusCode < http.StatusInternalServerError {
			return misleadingError{failure}
		}
		return failure
	}
	if response.StatusCode == http.StatusUnauthorized {
		notesOf(ctx).unauthorized.Store(true)
	}

	if err := checkBody(ctx, of, responseBody(response)); err != nil {
		// A body that times out is no response.
		if ctx.Err() == nil {
			notesOf(ctx).errorResponse.Store(true)
			notesOf(ctx).unexpected.Store(true)
		}
		return err
	}
	return nil
}

var errNotHTTP2 = errors.New("the server does not speak HTTP/2")

// transport returns a transport for one request. It reuses no connections, ignores proxies from the environment, and
// leaves no goroutines.
func (p httpProbe) transport(ctx context.Context, server netip.AddrPort, of spec.HTTPRequest) (*http.Transport, error) {
	dial := dialUntil(ctx, p.dial)

	var versions http.Protocols
	versions.SetHTTP1(p.check.Version != spec.HTTP2)
	versions.SetHTTP2(p.check.Version == spec.HTTP2 && p.check.TLS != nil)
	versions.SetUnencryptedHTTP2(p.check.Version == spec.HTTP2 && p.check.TLS == nil)

	transport := &http.Transport{
		// Redirects are followed on the same server, because that is the one to check.
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			conn, err := dial(ctx, "tcp", server.String())
			if err != nil || !versions.HTTP1() {
				return conn, err
			}
			return newRequestFirstConn(conn), nil
		},
		Protocols:              &versions,
		DisableKeepAlives:      true,
		DisableCompression:     true,
		MaxResponseHeaderBytes: maxHeader,
	}
	if p.check.TLS == nil {
		return transport, nil
	}

	config, err := tlsConfig(ctx, *p.check.TLS, of.Host, server.Addr())
	if err != nil {
		return nil, err
	}
	if !versions.HTTP1() {
		transport.TLSClientConfig = config
		return transport, nil
	}

	config = allowLegacyServers(config)
	transport.DialTLSContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
		conn, err := dialTLS(ctx, dial, server.String(), config)
		if err != nil {
			return nil, err
		}
		return newRequestFirstConn(conn), nil
	}
	return transport, nil
}

// send sends the request. Unless redirects are followed, a redirect is the final response.
func (p httpProbe) send(transport http.RoundTripper, request *http.Request) (*http.Response, error) {
	if !p.check.FollowRedirects {
		return transport.RoundTrip(request)
	}
	client := http.Client{Transport: transport, CheckRedirect: checkRedirect}
	return client.Do(request)
}

// checkRedirect returns why a redirect is not followed. Another scheme would need another port, which is unknown.
//
// The check's URL has the server's address, and a redirect usually the host's name. net/http treats these as different
// hosts and drops the credentials, so checkRedirect restores them.
func checkRedirect(next *http.Request, before []*http.Request) error {
	first := before[0]
	firstHost := (&url.URL{Host: first.Host}).Hostname()
	if strings.EqualFold(next.URL.Hostname(), firstHost) {
		for _, name := range []string{"Authorization", "Cookie"} {
			if had := first.Header.Values(name); had != nil {
				next.Header[name] = had
			}
		}
	}

	switch {
	case next.URL.Scheme != first.URL.Scheme:
		return redirectError{
			fmt.Sprintf("the server redirects to %s://, which this check does not follow", oneLine(next.URL.Scheme)),
		}
	case len(before) > maxRedirects:
		return redirectError{fmt.Sprintf("more than %d redirects", maxRedirects)}
	}
	return nil
}

// redirectError is the reason for not following a redirect.
type redirectError struct{ why string }

func (e redirectError) Error() string { return e.why }

func (p httpProbe) newRequest(ctx context.Context, server netip.AddrPort, of spec.HTTPRequest) (*http.Request, error) {
	scheme := "http://"
	if p.check.TLS != nil {
		scheme = "https://"
	}

	request, err := http.NewRequestWithContext(
		ctx,
		of.Method,
		scheme+server.String()+of.Path,
		strings.NewReader(of.Body),
	)
	if err != nil {
		return nil, err
	}

	request.Host = of.Host // "" uses the host of the URL
	request.Header.Set("User-Agent", userAgent)
	if auth := p.check.BasicAuth; auth != nil {
		request.SetBasicAuth(auth.Username, string(auth.Password))
	}
	for name, value := range of.Headers {
		request.Header.Set(name, value)
	}
	for name, value := range p.check.SecretHeaders.Values() {
		request.Header.Set(name, value)
	}
	return request, nil
}

func expectedStatus(of spec.HTTPRequest, status int) bool {
	return slices.ContainsFunc(of.ExpectedStatus, func(r spec.StatusRange) bool { return r.Contains(status) })
}

// httpReason turns an error of net/http into a reason for the user. Some errors have no types, only texts.
func httpReason(ctx context.Context, err error) error {
	if outer, ok := errors.AsType[*url.Error](err); ok {
		err = outer.Err
	}
	if redirect, ok := errors.AsType[redirectError](err); ok {
		return redirect
	}
	if reason := tlsReason(err); reason != nil {
		return reason
	}

	switch text := err.Error(); {
	case errors.Is(err, http.ErrSchemeMismatch):
		return errors.New("the response is not TLS: first record does not look like a TLS handshake")
	case strings.Contains(text, "client conn could not be established"),
		strings.Contains(text, "http2: frame too large"),
		strings.HasPrefix(text, "connection error: "),
		strings.Contains(text, "no application protocol"):
		return errNotHTTP2
	case errors.Is(err, errHeaderTooLong), strings.Contains(text, "response headers exceeded"):
		return fmt.Errorf("the response header is longer than %d KiB", maxHeader>>10)
	case strings.Contains(text, "server closed idle connection"):
		return networkReason(ctx, io.EOF)
	case strings.Contains(text, "malformed"):
		return fmt.Errorf(
			"the response is not HTTP: %s",
			oneLine(strings.TrimPrefix(text, "net/http: HTTP/1.x transport connection broken: ")),
		)
	}
	return networkReason(ctx, err)
}
