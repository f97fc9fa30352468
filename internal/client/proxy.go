package client

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"golang.org/x/net/http/httpproxy"
)

// proxyFor returns the proxy for a director's base URL, or nil. Loopback endpoints never have one.
func proxyFor(c Config, base *url.URL) (*url.URL, error) {
	if !c.UseProxy || c.Dial != nil || base.Scheme != "https" {
		return nil, nil
	}
	return httpproxy.FromEnvironment().ProxyFunc()(base)
}

// tunnelError is the HTTP status with which a proxy rejected a CONNECT request.
type tunnelError int

func (e tunnelError) Error() string {
	return fmt.Sprintf("it responded with %d %s", int(e), http.StatusText(int(e)))
}

func checkTunnel(_ context.Context, _ *url.URL, _ *http.Request, response *http.Response) error {
	if response.StatusCode != http.StatusOK {
		return tunnelError(response.StatusCode)
	}
	return nil
}

// proxyReason describes the failure of a request through a proxy. It omits the proxy's credentials.
func (e *UnreachableError) proxyReason() string {
	op, _ := errors.AsType[*net.OpError](e.Err)
	status, rejected := errors.AsType[tunnelError](e.Err)

	var cause string
	switch {
	case rejected:
		cause = "the proxy did not open a tunnel: " + status.Error()
	case op != nil && op.Op == "proxyconnect":
		cause = "the connection to the proxy failed: " + op.Err.Error()
	case isTLS(e.Err):
		cause = diagnose(e.Err)
	default:
		cause = "the proxy or the director failed: " + withoutURL(e.Err)
	}

	return fmt.Sprintf("no response from %s through the proxy %s://%s (HTTPS_PROXY): %s. To connect directly, add the "+
		"director to NO_PROXY.", e.Endpoint, e.proxy.Scheme, e.proxy.Host, cause)
}
