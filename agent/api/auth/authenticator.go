// Package auth identifies the sender of a request by its unix socket, its client certificate or its token, and follows the
// token file. It knows no route: a Policy decides what a request needs.
package auth

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Policy is what the owner of the routes knows about a request.
type Policy interface {
	// IsPublic reports whether a request needs no credentials.
	IsPublic(*http.Request) bool
	// IsReadOnly reports whether every scope may send a request.
	IsReadOnly(*http.Request) bool
	// AuthorizeWrite decides about any other request of a caller without the scope write. It returns nil to serve it.
	AuthorizeWrite(*http.Request, Caller) *problem.Error
}

// Config has the credentials of a listener. config.Validate requires tokens or client certificates on a network listener. A
// listener with neither serves all clients.
type Config struct {
	// Tokens is nil on a listener that accepts no tokens.
	Tokens *Tokens
	// Clients returns the current scopes of client certificates by name. A nil map lets the one named terraform write, and
	// the others read.
	Clients func() map[string]Scope
	Policy  Policy
	Log     *slog.Logger
}

// authenticator is the middleware that authenticates requests.
type authenticator struct {
	Config
	rejections *rejectionCounter
	next       http.Handler
}

// Handler passes the requests that their senders may send to next, which finds the sender with CallerOf.
func Handler(c Config, next http.Handler) http.Handler {
	a := &authenticator{Config: c, rejections: newRejectionCounter(), next: next}
	// A web page in a browser on this host must not be able to change anything.
	return http.NewCrossOriginProtection().Handler(a)
}

func (a *authenticator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if a.Policy.IsPublic(r) {
		a.next.ServeHTTP(w, r)
		return
	}

	who, rejection := a.authorize(r)
	if rejection != nil {
		a.reject(w, r, who, rejection)
		return
	}
	a.serveUntilRevoked(w, r, who)
}

// reject responds to a request that is not authorized, and logs it.
func (a *authenticator) reject(w http.ResponseWriter, r *http.Request, who Caller, rejection *problem.Error) {
	if rejection.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
		// The client can present another certificate only in a new handshake.
		if hasClientCertificate(r) {
			w.Header().Set("Connection", "close")
		}
	}

	// A client that guesses tokens must not fill the log.
	source := sourceOf(r)
	if !a.rejections.add(source, who.Name, time.Now()) {
		w.Header().Set("Retry-After", strconv.Itoa(int(rejectionWindow.Seconds())))
		problem.Write(w, http.StatusTooManyRequests, "too many requests from "+source+" were rejected, wait a minute: "+rejection.Detail)
		return
	}

	a.Log.Warn("refused a request", "source", source, "caller", who.Name, "method", r.Method, "path", r.URL.Path,
		"status", rejection.Status)
	problem.Write(w, rejection.Status, rejection.Detail)
}

// authorize returns the caller of a request, and a problem unless the caller may send it now.
func (a *authenticator) authorize(r *http.Request) (Caller, *problem.Error) {
	who, rejection := a.authenticate(r)
	if rejection != nil {
		return who, rejection
	}

	if who.Scope == ScopeWrite || a.Policy.IsReadOnly(r) {
		return who, nil
	}
	return who, a.Policy.AuthorizeWrite(r, who)
}

// authenticate identifies the sender of a request by its unix socket, its client certificate or its token, in that order.
// With a problem, it returns what is known about the sender, for the log.
func (a *authenticator) authenticate(r *http.Request) (Caller, *problem.Error) {
	// The file mode of a unix socket has already authorized its user.
	if peer, ok := httpserver.PeerOf(r.Context()); ok {
		return Caller{Name: peer.User, Source: peer.Process, Scope: ScopeWrite, account: quota.Account{Credential: peer.User}}, nil
	}

	certified := hasClientCertificate(r)
	who := Caller{Source: sourceOf(r)}
	if certified {
		who.Name = r.TLS.VerifiedChains[0][0].Subject.CommonName
		if err := httpserver.ReverifyClient(r); err != nil {
			return who, problem.New(http.StatusUnauthorized, fmt.Sprintf("the certificate of %q is no longer valid: %v: "+
				"reconnect with a current certificate from the agent's client CA", who.Name, err))
		}

		// A certificate without a scope grants nothing, but its client may still have a token. Neither does the
		// default scope hide a token that grants more.
		who.Scope = a.scopeOf(who.Name)
		readsByDefault := who.Scope == ScopeRead && a.Clients() == nil
		hasToken := a.Tokens != nil && r.Header.Get("Authorization") != ""
		prefersToken := readsByDefault && hasToken
		if who.Scope != "" && !prefersToken {
			who.Certified = true
			who.account = certificateAccount(who.Name, who.Source)
			return who, nil
		}
	}

	switch {
	case a.Tokens != nil:
		return a.authenticateToken(r, who)
	case certified:
		return who, problem.New(http.StatusForbidden,
			fmt.Sprintf("the certificate of %q is not listed in auth.clients in agent.hcl", who.Name))
	case !hasLoopbackHost(r):
		return who, problem.New(http.StatusMisdirectedRequest, "this agent listens on loopback: connect to 127.0.0.1, [::1] or localhost")
	default:
		// This listener requires no credentials.
		return Caller{Name: "anybody", Source: who.Source, Scope: ScopeWrite}, nil
	}
}

// authenticateToken identifies a sender by its bearer token. A valid token is accepted regardless of earlier failures from
// its source, so one client cannot lock out others.
func (a *authenticator) authenticateToken(r *http.Request, sender Caller) (Caller, *problem.Error) {
	secret, given := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !given {
		return sender, problem.New(http.StatusUnauthorized, "a token is required: send Authorization: Bearer TOKEN")
	}

	entry, known := a.Tokens.find(secret)
	if !known {
		return sender, problem.New(http.StatusUnauthorized, "the token is unknown: compare it with the agent's token file")
	}

	who := Caller{Name: entry.name, Source: sender.Source}
	if entry.hasExpired() {
		return who, problem.New(http.StatusUnauthorized,
			fmt.Sprintf("token %q expired on %s", entry.name, entry.expires.Format(time.RFC3339)))
	}

	who.Scope = entry.scope
	who.Limit = entry.limit
	who.account = quota.Account{Credential: "token " + string(entry.hash[:])}
	return who, nil
}

// hasClientCertificate reports whether the TLS handshake has verified a client certificate.
func hasClientCertificate(r *http.Request) bool {
	return r.TLS != nil && len(r.TLS.VerifiedChains) > 0
}

// certificateAccount returns the account of a client certificate. Directors share one name, so each address has its own.
func certificateAccount(name, source string) quota.Account {
	account := quota.Account{Credential: "certificate " + name}
	if name == spec.ReaderName {
		account.Partner = source
	}
	return account
}

// scopeOf returns the scope of the named client certificate, or "". Other directors have the read scope unless agent.hcl
// overrides it. Without a list, only Terraform's certificate writes, so that omitting the list gives no other client the backup.
func (a *authenticator) scopeOf(name string) Scope {
	clients := a.Clients()
	scope, listed := clients[name]
	switch {
	case listed:
		return scope
	case clients == nil && name == spec.TerraformName:
		return ScopeWrite
	case clients == nil, name == spec.ReaderName:
		return ScopeRead
	}
	return ""
}

// hasLoopbackHost reports whether a request on a loopback address also names loopback as its host. This prevents DNS rebinding.
func hasLoopbackHost(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	if !ok || !local.IP.IsLoopback() {
		return true
	}

	host := r.Host
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	host = strings.TrimSuffix(strings.TrimPrefix(host, "["), "]")
	if strings.EqualFold(host, "localhost") {
		return true
	}

	address, err := netip.ParseAddr(host)
	return err == nil && address.IsLoopback()
}
