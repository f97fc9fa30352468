package httpapi

import (
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/quota"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// authenticator is the middleware that authenticates requests. config.Validate requires tokens or client certificates on a
// network listener. A listener with neither serves all clients.
type authenticator struct {
	tokens *Tokens
	// clients returns the scopes of client certificates by name. For nil, see scopeOf.
	clients    func() map[string]Scope
	rejections *rejectionCounter
	log        *slog.Logger
	next       http.Handler
}

func authenticating(next http.Handler, tokens *Tokens, clients func() map[string]Scope, log *slog.Logger) http.Handler {
	a := &authenticator{tokens: tokens, clients: clients, rejections: newRejectionCounter(), log: log, next: next}
	// A web page in a browser on this host must not be able to change anything.
	return withRequestID(http.NewCrossOriginProtection().Handler(a))
}

func (a *authenticator) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if isHealthProbe(r) {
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
func (a *authenticator) reject(w http.ResponseWriter, r *http.Request, who caller, rejection *problem) {
	if rejection.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
		// The client can present another certificate only in a new handshake.
		if hasClientCertificate(r) {
			w.Header().Set("Connection", "close")
		}
	}

	// A client that guesses tokens must not fill the log.
	source := sourceOf(r)
	if !a.rejections.add(source, who.name, time.Now()) {
		w.Header().Set("Retry-After", strconv.Itoa(int(rejectionWindow.Seconds())))
		writeProblem(w, http.StatusTooManyRequests, "too many requests from "+source+" were rejected, wait a minute: "+rejection.Detail)
		return
	}

	a.log.Warn("refused a request", "source", source, "caller", who.name, "method", r.Method, "path", r.URL.Path,
		"status", rejection.Status)
	writeProblem(w, rejection.Status, rejection.Detail)
}

// authorize returns the caller of a request, and a problem unless the caller may send it now.
func (a *authenticator) authorize(r *http.Request) (caller, *problem) {
	who, rejection := a.authenticate(r)
	if rejection != nil {
		return who, rejection
	}

	switch {
	case who.scope == ScopeWrite, isReadOnly(r):
		return who, nil
	case who.limit == nil:
		return who, readOnlyProblem(who)
	case isServerRoute(r):
		// The handler checks the token's limit against what the request would change.
		return who, nil
	default:
		return who, newProblem(http.StatusForbidden, fmt.Sprintf(
			"token %q may change only real servers (%s): use a token or a certificate with the scope write", who.name, who.limit), nil)
	}
}

// isHealthProbe reports whether a request needs no authentication and is never rejected for overload.
func isHealthProbe(r *http.Request) bool {
	return r.URL.Path == "/livez" || r.URL.Path == "/readyz" || r.URL.Path == servedPath
}

// authenticate identifies the sender of a request by its unix socket, its client certificate or its token, in that order.
// With a problem, it returns what is known about the sender, for the log.
func (a *authenticator) authenticate(r *http.Request) (caller, *problem) {
	if peer, ok := r.Context().Value(peerKey{}).(caller); ok {
		return peer, nil
	}

	certified := hasClientCertificate(r)
	who := caller{source: sourceOf(r)}
	if certified {
		who.name = r.TLS.VerifiedChains[0][0].Subject.CommonName
		if err := reverifyClient(r); err != nil {
			return who, newProblem(http.StatusUnauthorized, fmt.Sprintf("the certificate of %q is no longer valid: %v: "+
				"reconnect with a current certificate from the agent's client CA", who.name, err), nil)
		}

		// A certificate without a scope grants nothing, but its client may still have a token. Neither does the
		// default scope hide a token that grants more.
		who.scope = a.scopeOf(who.name)
		readsByDefault := who.scope == ScopeRead && a.clients() == nil
		hasToken := a.tokens != nil && r.Header.Get("Authorization") != ""
		prefersToken := readsByDefault && hasToken
		if who.scope != "" && !prefersToken {
			who.certified = true
			who.account = certificateAccount(who.name, who.source)
			return who, nil
		}
	}

	switch {
	case a.tokens != nil:
		return a.authenticateToken(r, who)
	case certified:
		return who, newProblem(http.StatusForbidden,
			fmt.Sprintf("the certificate of %q is not listed in auth.clients in agent.hcl", who.name), nil)
	case !hasLoopbackHost(r):
		return who, newProblem(http.StatusMisdirectedRequest, "this agent listens on loopback: connect to 127.0.0.1, [::1] or localhost", nil)
	default:
		// This listener requires no credentials.
		return caller{name: "anybody", source: who.source, scope: ScopeWrite}, nil
	}
}

// authenticateToken identifies a sender by its bearer token. A valid token is accepted regardless of earlier failures from
// its source, so one client cannot lock out others.
func (a *authenticator) authenticateToken(r *http.Request, sender caller) (caller, *problem) {
	secret, given := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer ")
	if !given {
		return sender, newProblem(http.StatusUnauthorized, "a token is required: send Authorization: Bearer TOKEN", nil)
	}

	entry, known := a.tokens.find(secret)
	if !known {
		return sender, newProblem(http.StatusUnauthorized, "the token is unknown: compare it with the agent's token file", nil)
	}

	who := caller{name: entry.name, source: sender.source}
	if entry.hasExpired() {
		return who, newProblem(http.StatusUnauthorized,
			fmt.Sprintf("token %q expired on %s", entry.name, entry.expires.Format(time.RFC3339)), nil)
	}

	who.scope = entry.scope
	who.limit = entry.limit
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
	clients := a.clients()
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
