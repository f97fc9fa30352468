package hook

import (
	"bytes"
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/truststore"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/redact"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxResponse is the maximum number of bytes to read from a response.
const maxResponse = 1 << 10

// post sends a notification in the format of Standard Webhooks (https://www.standardwebhooks.com), for which receivers
// can use existing libraries.
func (w *Network) post(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (Result, error) {
	body, err := spec.Encode(n)
	if err != nil {
		return Rejected, err
	}

	ctx, cancel := context.WithTimeoutCause(ctx, v.Timeout.Std(), timeoutError(v.Timeout))
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, v.Webhook.Endpoint(), bytes.NewReader(body))
	if err != nil {
		return Rejected, requestReason(ctx, err)
	}

	message := messageID(id, n)
	now := time.Now()
	request.Header.Set("Content-Type", "application/json")
	request.Header.Set("User-Agent", "lvs-agent")
	request.Header.Set("Webhook-Id", message)
	request.Header.Set("Webhook-Timestamp", strconv.FormatInt(now.Unix(), 10))
	if key := v.Webhook.Key(); len(key) > 0 {
		request.Header.Set("Webhook-Signature", signature(key, message, now, body))
	}

	response, err := w.clientFor(request.URL, v.Webhook.CACertPEM).Do(request)
	if err != nil {
		return Undelivered, requestReason(ctx, err)
	}
	defer func() { _ = response.Body.Close() }() // nothing can be done about an error

	return webhookResult(response, v.Webhook.Endpoint())
}

// webhookResult classifies a response. Its text may repeat a part of the endpoint's URL.
func webhookResult(response *http.Response, endpoint string) (Result, error) {
	text, _ := io.ReadAll(io.LimitReader(response.Body, maxResponse)) // the status decides, and the text only explains it
	if response.StatusCode/100 == 2 {
		return Delivered, nil
	}

	reason := spec.OneLine(response.Status)
	if line := spec.OneLine(string(text)); line != "" {
		reason += ": " + line
	}
	reason = redact.Sensitive(reason, spec.Webhook{URL: endpoint})

	switch response.StatusCode {
	case http.StatusBadRequest, http.StatusRequestEntityTooLarge, http.StatusUnprocessableEntity:
		// A retry would be rejected too, and would block the queue.
		return Rejected, errors.New(reason)
	}
	return Undelivered, errors.New(reason)
}

// requestReason returns the cause of a failed request without the URL, which is often a credential.
func requestReason(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}

	// Some services give each webhook a host name that is hard to guess.
	reason := err.Error()
	if lookup, ok := errors.AsType[*net.DNSError](err); ok {
		reason = strings.ReplaceAll(reason, lookup.Name, spec.HiddenValue)
	}
	if mismatch, ok := errors.AsType[x509.HostnameError](err); ok {
		reason = strings.ReplaceAll(reason, mismatch.Host, spec.HiddenValue)
	}
	return errors.New(spec.OneLine(reason))
}

// messageID returns an id that is unique for the notification, and the same for each attempt.
func messageID(id spec.HookID, n spec.Notification) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%s %s %d %d", n.Director, id, n.Event.Revision, n.Event.Time.UnixNano()))
	return "msg_" + hex.EncodeToString(sum[:16])
}

// signature signs the message's id, the time of sending in seconds, and the body.
func signature(key []byte, message string, at time.Time, body []byte) string {
	mac := hmac.New(sha256.New, key)
	fmt.Fprintf(mac, "%s.%d.", message, at.Unix())
	mac.Write(body)
	return "v1," + base64.StdEncoding.EncodeToString(mac.Sum(nil))
}

// clientFor returns a client that trusts the CAs in the PEM, or else the system's current ones.
func (w *Network) clientFor(endpoint *url.URL, caPEM string) *http.Client {
	if caPEM != "" {
		pool, err := pemfile.Pool([]byte(caPEM))
		if err != nil { // spec has validated it
			pool = x509.NewCertPool()
		}
		return newClient(pool, false)
	}

	w.mu.Lock()
	defer w.mu.Unlock()

	pool := w.systemCAs
	if endpoint.Scheme == "https" {
		pool = truststore.Pool()
	}

	// The previous client needs no cleanup, because its idle connections time out.
	if w.client == nil || pool != w.systemCAs {
		w.client = newClient(pool, true)
		w.systemCAs = pool
	}
	return w.client
}

// newClient returns a client that does not follow redirects, because that would turn the POST into a GET.
func newClient(trusted *x509.CertPool, keepAlive bool) *http.Client {
	transport := &http.Transport{
		Proxy:               http.ProxyFromEnvironment,
		TLSClientConfig:     &tls.Config{RootCAs: trusted, MinVersion: tls.VersionTLS12},
		DisableKeepAlives:   !keepAlive,
		ForceAttemptHTTP2:   true,
		IdleConnTimeout:     time.Minute,
		MaxIdleConnsPerHost: 1,
	}
	return &http.Client{
		Transport:     transport,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
