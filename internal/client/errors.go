package client

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"mime"
	"net"
	"net/http"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Error is an error response of a director.
type Error struct {
	// Director is the name of the director, and Op the operation that failed.
	Director, Op string
	// Problem is the body of the response. Its Status is the HTTP status.
	Problem spec.Problem
	// RepeatedFor is the limit up to which the client repeats a rejected write, or 0 if it does not.
	RepeatedFor time.Duration

	tokenSource string
}

// Error returns the director, the operation and the reason.
func (e *Error) Error() string {
	return fmt.Sprintf("director %s: %s: %s", e.Director, e.Op, e.Reason())
}

// Reason returns the reason and what to do about it, without the director and the operation.
func (e *Error) Reason() string {
	switch e.Problem.Status {
	case http.StatusUnauthorized:
		if e.tokenSource != "" {
			return "it rejected " + describeToken(e.tokenSource) + ": replace it with one of the agent's tokens" + e.detail()
		}
		return "it rejected the token: set token (or LVS_TOKEN) to one of the agent's tokens, or use a client certificate" + e.detail()
	case http.StatusForbidden:
		return describeToken(e.tokenSource) + " is not permitted to do that: use one with the write scope" + e.detail()
	}

	switch p := e.Problem; {
	case p.Detail != "":
		return p.Detail
	case p.Errors != nil:
		return p.Errors.Error()
	case p.Title != "":
		return p.Title
	default:
		return fmt.Sprintf("it responded with status %d", p.Status)
	}
}

func describeToken(source string) string {
	if source == "" {
		return "the token"
	}
	return "the token from " + source
}

func (e *Error) detail() string {
	if e.Problem.Detail == "" {
		return ""
	}
	return " (" + e.Problem.Detail + ")"
}

// IsStatus reports whether err is an error response with that HTTP status.
func IsStatus(err error, status int) bool {
	apiErr, ok := errors.AsType[*Error](err)
	return ok && apiErr.Problem.Status == status
}

// IsRegression reports whether a director rejected a verified write because it would stop traffic.
func IsRegression(err error) bool {
	apiErr, ok := errors.AsType[*Error](err)
	return ok && apiErr.Problem.Type == spec.ProblemRegression
}

// UnreachableError means that no valid response arrived: the host or the agent is down, too slow, or not the expected one.
// The request may still have been processed.
type UnreachableError struct {
	Director, Endpoint, Op string
	Err                    error
	proxy                  *url.URL
}

// Error returns the director, the operation and the reason.
func (e *UnreachableError) Error() string {
	return fmt.Sprintf("director %s: %s: %s", e.Director, e.Op, e.Reason())
}

// Reason returns the reason and what to do about it, without the director and the operation.
func (e *UnreachableError) Reason() string {
	if e.proxy != nil {
		return e.proxyReason()
	}
	return fmt.Sprintf("no response from %s: %s", e.Endpoint, diagnose(e.Err))
}

// Unwrap returns the network error.
func (e *UnreachableError) Unwrap() error { return e.Err }

// IsUnreachable reports whether err is an UnreachableError.
func IsUnreachable(err error) bool {
	_, ok := errors.AsType[*UnreachableError](err)
	return ok
}

func (c *Client) unreachable(op string, err error) error {
	if errors.Is(err, context.Canceled) {
		return fmt.Errorf("director %s: %s: %w", c.name, op, err)
	}

	err = &UnreachableError{Director: c.name, Endpoint: c.endpoint, Op: op, Err: err, proxy: c.proxy}
	if c.explain != nil {
		return c.explain(err)
	}
	return err
}

// responseError converts an error response, which may come from a server other than lvs-agent.
func (c *Client) responseError(op string, resp *http.Response, data []byte) error {
	status := spec.OneLine(resp.Status)
	e := &Error{Director: c.name, Op: op, Problem: spec.Problem{Status: resp.StatusCode, Title: status}, tokenSource: c.tokenSource}
	media, _, _ := mime.ParseMediaType(resp.Header.Get("Content-Type")) // an invalid type is not problem+json either
	if media != "application/problem+json" {
		e.Problem.Detail = fmt.Sprintf("the response (%s) is not from lvs-agent: is %s the right endpoint?",
			status, c.endpoint)
		return e
	}

	var p spec.Problem
	if err := spec.DecodeAnswer(bytes.NewReader(data), &p); err != nil {
		e.Problem.Detail = fmt.Sprintf("the response (%s) is truncated or malformed: %v", status, err)
		return e
	}
	p.Status = resp.StatusCode // the body may lack it
	e.Problem = p
	return e
}

// unexpectedResponse returns the error for a successful response that is not from lvs-agent.
func (c *Client) unexpectedResponse(op string, status int, why error) error {
	return &Error{Director: c.name, Op: op, Problem: spec.Problem{Status: status,
		Detail: fmt.Sprintf("the response is not from lvs-agent: is %s the right endpoint? (%v)", c.endpoint, why)}}
}

// diagnose describes a network error, and what to do about it.
func diagnose(err error) string {
	var unknown x509.UnknownAuthorityError
	var host x509.HostnameError
	var invalid x509.CertificateInvalidError
	var timeout net.Error

	switch {
	case errors.As(err, &unknown):
		return "its certificate is signed by an untrusted CA: set ca_cert_file to the CA of the agents"
	case errors.As(err, &host):
		return fmt.Sprintf("its certificate is for another name (%v): use that name in the endpoint, or a "+
			"certificate that names it", host)
	case errors.As(err, &invalid):
		return diagnoseInvalid(invalid)
	case errors.Is(err, http.ErrSchemeMismatch):
		return "it does not speak TLS: use http:// if it listens on loopback, or give the agent a certificate"
	case isAlert(err):
		return fmt.Sprintf("it aborted the TLS handshake (%v): "+
			"does it require a client certificate (client_cert_file, client_key_file)?", errors.Unwrap(err))
	case errors.Is(err, syscall.ECONNREFUSED):
		return "connection refused: is lvs-agent running there, and on that port?"
	case errors.Is(err, syscall.EHOSTUNREACH), errors.Is(err, syscall.ENETUNREACH):
		return "no route to the host: is it up, and is the address correct?"
	case errors.Is(err, fs.ErrNotExist):
		return "the socket does not exist: is lvs-agent running, and listening on it?"
	case errors.Is(err, fs.ErrPermission):
		return "permission denied: only the socket's owner can use it, so run the command with sudo"
	case errors.Is(err, context.DeadlineExceeded), errors.As(err, &timeout) && timeout.Timeout():
		return "it did not respond in time: is the director up, and is the port open in its firewall?"
	}
	return withoutURL(err)
}

// diagnoseInvalid describes an invalid certificate in a director's chain, and what to do about it.
func diagnoseInvalid(err x509.CertificateInvalidError) string {
	hasExpired := err.Reason == x509.Expired && err.Cert != nil && time.Now().After(err.Cert.NotAfter)

	switch {
	case !hasExpired:
		return fmt.Sprintf("its certificate is not valid (%v): renew it, or check the clocks", err)
	case err.Cert.IsCA:
		return fmt.Sprintf(`the CA of its certificate is not valid (%v): use the renewed ca.pem; see "Renew the CA" in the security guide`, err)
	}
	return fmt.Sprintf("its certificate is not valid (%v): renew it with lvs-agent renew or a new bundle. With the cloud-init module, "+
		"run terraform apply -target=module.NAME, which contacts no director, and install each bundle with lvs-agent init --bundle", err)
}

// withoutURL returns the text of an error without the request's URL, which would repeat the endpoint.
func withoutURL(err error) string {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	return strings.TrimSpace(err.Error())
}

// isTLS reports whether the TLS handshake failed for a reason that a retry does not change.
func isTLS(err error) bool {
	var verification *tls.CertificateVerificationError
	return errors.As(err, &verification) || errors.Is(err, http.ErrSchemeMismatch) || isAlert(err)
}

// isAlert reports whether the other side sent a TLS alert. crypto/tls has no type for it, and marks it in the operation
// of a net.OpError.
func isAlert(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && op.Op == "remote error"
}
