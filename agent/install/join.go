package install

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// errFingerprintMismatch indicates that the server is not the director that issued the join code.
var errFingerprintMismatch = errors.New("the certificate does not match the join code")

// join generates private keys, requests certificates from the first director, and returns the new director's files. server
// has the names and addresses to request.
func (c code) join(ctx context.Context, server *x509.Certificate, listen netip.AddrPort) ([]file, error) {
	key, secret, err := newKey()
	if err != nil {
		return nil, err
	}
	template := &x509.CertificateRequest{Subject: server.Subject, IPAddresses: server.IPAddresses, DNSNames: server.DNSNames, URIs: server.URIs}
	request, err := x509.CreateCertificateRequest(rand.Reader, template, key)
	if err != nil {
		return nil, err
	}

	readerKey, readerSecret, err := newKey()
	if err != nil {
		return nil, err
	}
	readerRequest, err := x509.CreateCertificateRequest(rand.Reader, &x509.CertificateRequest{}, readerKey)
	if err != nil {
		return nil, err
	}

	response, err := c.send(ctx, joinRequest{
		Secret: c.secret[:], Clock: time.Now(), CertificateRequest: request, ReaderRequest: readerRequest, Listen: listen,
	})
	if err != nil {
		return nil, err
	}

	return []file{
		{caFile, response.CACert}, {tokensFile, response.Tokens}, {serverFile, response.Certificate}, {serverKeyFile, secret},
		{readerFile, keyPair{response.Reader, readerSecret}.combinedPEM()},
	}, nil
}

// send sends a request to the director that issued the code, after verifying its certificate fingerprint.
func (c code) send(ctx context.Context, r joinRequest) (reply joinResponse, err error) {
	body, err := json.Marshal(r)
	if err != nil {
		return joinResponse{}, err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+c.address.String(), bytes.NewReader(body))
	if err != nil {
		return joinResponse{}, err
	}

	transport := &http.Transport{TLSClientConfig: &tls.Config{
		MinVersion:         tls.VersionTLS13,
		InsecureSkipVerify: true, // the code vouches for the certificate, and not a CA
		VerifyConnection: func(s tls.ConnectionState) error {
			if sha256.Sum256(s.PeerCertificates[0].Raw) != c.fingerprint {
				return errFingerprintMismatch
			}
			return nil
		},
	}}
	defer transport.CloseIdleConnections()

	response, err := (&http.Client{Transport: transport, Timeout: joinTimeout}).Do(request)
	if err != nil {
		return joinResponse{}, c.explain(err)
	}
	defer func() { _ = response.Body.Close() }()

	if response.StatusCode != http.StatusOK {
		text, err := io.ReadAll(io.LimitReader(response.Body, maxJoinRequest))
		reason := strings.TrimSpace(spec.Printable(string(text)))
		return joinResponse{}, errors.Join(fmt.Errorf("the first director rejected the request: %s", reason), err)
	}
	if err := json.UnmarshalRead(response.Body, &reply); err != nil {
		return joinResponse{}, fmt.Errorf("read the first director's response: %w: run lvs-agent admit there again", err)
	}
	return reply, nil
}

// explain adds the likely cause and a fix to a connection error.
func (c code) explain(err error) error {
	if e, ok := errors.AsType[*url.Error](err); ok { // drop the URL, which the user never typed
		err = e.Err
	}
	switch {
	case errors.Is(err, errFingerprintMismatch):
		return fmt.Errorf("the join code does not match the lvs-agent admit running at %s: copy the most recent code",
			c.address)
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("nothing is listening at %s: the join code was already used or is more than ten minutes old: run "+
			"lvs-agent admit again on the first director", c.address)
	}
	return fmt.Errorf("the first director does not respond at %s: open TCP port %d there while lvs-agent admit is running: %w", c.address, c.address.Port(), err)
}
