package install

import (
	"context"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/json/v2"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// joinTimeout bounds a request, in both directions.
	joinTimeout = 10 * time.Second
	// maxJoinRequest is the size limit of a request in bytes, many times the usual size.
	maxJoinRequest = 64 << 10
)

// Invitation adds one director to the cluster by signing its certificate. Neither the new director's private key nor the CA
// key leaves its host.
//
// Its code is used at most once: the first response that is written sets guest and closes joined. A rejected request
// does not use up the code. mu guards guest and listen, and is held from a request's check until its response.
type Invitation struct {
	// name is the director that invites.
	name     string
	ca       clusterCA
	caCert   []byte
	tokens   []byte
	code     code
	listener net.Listener

	mu     sync.Mutex
	guest  string         // the director that has used the code
	listen netip.AddrPort // its API
	joined chan struct{}  // closed when a director has joined
}

// joinRequest is what a joining director sends.
type joinRequest struct {
	Secret []byte    `json:"secret"`
	Clock  time.Time `json:"clock"`
	// CertificateRequest is in DER (PKCS #10), with the director's name and addresses.
	CertificateRequest []byte `json:"certificate_request"`
	// ReaderRequest is the CSR of the client certificate for querying other directors.
	ReaderRequest []byte `json:"reader_request"`
	// Listen is the address of the new director's API. Renewals omit it.
	Listen netip.AddrPort `json:"listen,omitzero"`
}

// joinResponse contains the new director's files. All but the tokens are PEM.
type joinResponse struct {
	CACert      []byte `json:"ca_cert"`
	Certificate []byte `json:"certificate"`
	Reader      []byte `json:"reader"`
	Tokens      []byte `json:"tokens"`
}

// Invite listens on address for a director with the join code. name and dir are the inviting director's name and
// configuration directory. ca is the directory with the CA certificate and key.
func Invite(dir, ca, name string, address netip.AddrPort) (*Invitation, error) {
	i := &Invitation{name: name, joined: make(chan struct{})}
	var err error
	i.ca, i.caCert, err = loadCA(ca)
	if err != nil {
		return nil, err
	}
	i.tokens, err = os.ReadFile(filepath.Join(dir, tokensFile))
	if err != nil {
		return nil, fmt.Errorf("read the tokens for the new director: %w", err)
	}

	own, err := i.ca.issue(serverTemplate(name, nil, time.Now()))
	if err != nil {
		return nil, err
	}
	pair, err := tls.X509KeyPair(own.cert, own.key)
	if err != nil {
		return nil, err
	}

	i.listener, err = tls.Listen("tcp", address.String(), &tls.Config{
		Certificates: []tls.Certificate{pair}, MinVersion: tls.VersionTLS13,
	})
	if err != nil {
		return nil, fmt.Errorf("listen for the new director: %w: choose another address with --address", err)
	}

	port := i.listener.Addr().(*net.TCPAddr).AddrPort().Port()
	i.code = newCode(netip.AddrPortFrom(address.Addr(), port), pair.Certificate[0])
	return i, nil
}

// Code returns the argument for init --join on the new director.
func (i *Invitation) Code() string { return i.code.String() }

// Wait returns the name of the director that used the code, or the cause of ctx's cancellation. The code is then invalid.
func (i *Invitation) Wait(ctx context.Context) (name string, err error) {
	server := &http.Server{
		Handler: i, ReadTimeout: joinTimeout, WriteTimeout: joinTimeout,
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError), // ignore failed handshakes of unrelated clients
	}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(i.listener) }()

	select {
	case <-i.joined:
	case <-ctx.Done():
	case err = <-ended:
		return "", err
	}

	finish, cancel := context.WithTimeout(context.WithoutCancel(ctx), joinTimeout)
	defer cancel()
	err = server.Shutdown(finish) // waits until the response is sent
	if closed := <-ended; !errors.Is(closed, http.ErrServerClosed) {
		err = errors.Join(err, closed)
	}

	i.mu.Lock()
	defer i.mu.Unlock()
	if i.guest == "" {
		return "", errors.Join(context.Cause(ctx), err)
	}
	return i.guest, nil
}

// Guest returns the name and address of the director that has joined. The address is unset if it did not report one.
func (i *Invitation) Guest() Director {
	i.mu.Lock()
	defer i.mu.Unlock()
	return Director{Name: i.guest, Address: i.listen}
}

// ServeHTTP handles join requests, and accepts the first valid one.
func (i *Invitation) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	var request joinRequest
	if err := json.UnmarshalRead(http.MaxBytesReader(w, r.Body, maxJoinRequest), &request); err != nil {
		http.Error(w, "install the same version on both directors: "+err.Error(), http.StatusBadRequest)
		return
	}

	i.mu.Lock()
	defer i.mu.Unlock()

	name, response, err := i.admit(request, time.Now())
	if err != nil {
		http.Error(w, err.Error(), http.StatusForbidden)
		return
	}
	if err := json.MarshalWrite(w, response); err != nil {
		return // the director did not get the response, and can retry
	}

	i.guest = name
	i.listen = request.Listen
	close(i.joined)
}

// admit returns the requester's name and the response. The error is addressed to the new director's operator.
func (i *Invitation) admit(r joinRequest, now time.Time) (name string, response joinResponse, err error) {
	reject := func(format string, args ...any) (string, joinResponse, error) {
		return "", joinResponse{}, fmt.Errorf(format, args...)
	}

	if i.guest != "" || subtle.ConstantTimeCompare(r.Secret, i.code.secret[:]) != 1 {
		return reject("the join code is no longer valid: run lvs-agent admit again")
	}
	if r.Clock.Sub(now).Abs() > clockSkew {
		return reject("the clock shows %s on this host, but on %s it shows %s, so certificates would not be valid: correct the wrong "+
			"clock, for example with timedatectl set-ntp true, and run the same command again", r.Clock.UTC().Format(time.DateTime),
			i.name, now.UTC().Format(time.DateTime))
	}

	request, err := parseRequest(r.CertificateRequest)
	if err != nil {
		return reject("cannot parse the certificate request: %w", err)
	}
	name = request.Subject.CommonName
	if name == i.name || name == "" {
		return reject("the name %q is already in use: run the same command with a different --name", name)
	}

	// A renewal keeps the director's names. The only URI that it may claim is its own identity.
	template := serverTemplate(name, addressesOf(request.IPAddresses), now)
	addDNSNames(template, request.DNSNames)
	template.URIs = slices.DeleteFunc(request.URIs, func(u *url.URL) bool { return !client.IsIdentity(u, name) })

	cert, err := i.ca.sign(template, request.PublicKey)
	if err != nil {
		return reject("%w", err)
	}
	response = joinResponse{CACert: i.caCert, Certificate: cert, Tokens: i.tokens}

	request, err = parseRequest(r.ReaderRequest)
	if err == nil {
		response.Reader, err = i.ca.sign(clientTemplate(spec.ReaderName, now), request.PublicKey)
	}
	if err != nil {
		return reject("cannot sign the reader certificate: %w", err)
	}
	return name, response, nil
}

// parseRequest parses a CSR and verifies its signature.
func parseRequest(der []byte) (*x509.CertificateRequest, error) {
	request, err := x509.ParseCertificateRequest(der)
	if err != nil {
		return nil, err
	}
	return request, request.CheckSignature()
}
