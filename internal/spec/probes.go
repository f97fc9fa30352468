package spec

import (
	"net/netip"
	"slices"
	"strings"
)

// Probes are the built-in network checks. A health check sends them to a real server, and a check script to the director
// itself. All that are set must pass.
type Probes struct {
	TCP        *TCPCheck      `json:"tcp,omitzero" required:"false" doc:"the server accepts a TCP connection and responds as expected"`
	HTTP       *HTTPCheck     `json:"http,omitzero" required:"false" doc:"the server responds to an HTTP request as expected"`
	DNS        *DNSCheck      `json:"dns,omitzero" required:"false" doc:"the server responds to a DNS query as expected"`
	GRPC       *GRPCCheck     `json:"grpc,omitzero" required:"false" doc:"the server's gRPC health service reports SERVING"`
	SMTP       *SMTPCheck     `json:"smtp,omitzero" required:"false" doc:"the mail server sends a greeting and responds to EHLO"`
	UDP        *UDPCheck      `json:"udp,omitzero" required:"false" doc:"the server responds to a datagram as expected, or does not reject it"`
	Ping       *PingCheck     `json:"ping,omitzero" required:"false" doc:"the server responds to an echo request"`
	PostgreSQL *DatabaseCheck `json:"postgresql,omitzero" required:"false" doc:"PostgreSQL accepts a login and a query, and has the expected role"`
	MySQL      *DatabaseCheck `json:"mysql,omitzero" required:"false" doc:"MySQL or MariaDB accepts a login and a query, and has the expected role"`
	Redis      *DatabaseCheck `json:"redis,omitzero" required:"false" doc:"Redis or Valkey responds to PING, and has the expected role"`
}

// probeKinds lists every kind of probe.
func (p *Probes) probeKinds() checkKinds {
	return checkKinds{
		checkField("tcp", p.TCP),
		checkField("http", p.HTTP),
		checkField("dns", p.DNS),
		checkField("grpc", p.GRPC),
		checkField("smtp", p.SMTP),
		checkField("udp", p.UDP),
		checkField("ping", p.Ping),
		databaseField(PostgreSQL, p.PostgreSQL),
		databaseField(MySQL, p.MySQL),
		databaseField(Redis, p.Redis),
	}
}

// HasProbes reports whether any probe is set.
func (p *Probes) HasProbes() bool { return *p != Probes{} }

func (p *Probes) probeSecrets() (all []secretField) {
	for _, kind := range p.probeKinds().configured() {
		all = append(all, under("/"+kind.name, kind.secrets)...)
	}
	return all
}

// ClientCertificates returns the PEM chains that the probes present to servers.
func (p *Probes) ClientCertificates() (chains []string) {
	for _, kind := range p.probeKinds().configured() {
		for _, tls := range kind.tls {
			if tls != nil && tls.ClientCertPEM != "" {
				chains = append(chains, tls.ClientCertPEM)
			}
		}
	}
	return chains
}

// SelectsRole reports whether a healthy server can fail the probes because of its role.
func (p *Probes) SelectsRole() bool {
	return slices.ContainsFunc(p.probeKinds().configured(), func(k kindCheck) bool { return k.role != "" })
}

// SelectsPrimary reports whether only one server should pass the probes. A probe with its own address other than loopback
// gives the same result for all of them.
func (p *Probes) SelectsPrimary() bool {
	return slices.ContainsFunc(p.probeKinds().configured(), func(k kindCheck) bool {
		sameTargetForAll := k.address.IsValid() && !k.address.IsLoopback()
		return k.role == RolePrimary && !sameTargetForAll
	})
}

// OtherHosts returns the addresses that the probes are sent to, or nil if one of them is sent to the local host.
func (p *Probes) OtherHosts() (all []netip.Addr) {
	for _, k := range p.probeKinds().configured() {
		if !k.address.IsValid() || k.address.IsLoopback() {
			return nil
		}
		all = append(all, k.address)
	}
	return all
}

// kindCheck describes one configured kind of check. Each kind returns it from its describe method.
type kindCheck struct {
	name     string // of the field in HealthCheck
	validate func() FieldErrors
	// address and port override those of the real server if they are set.
	address netip.Addr
	port    *int
	// connects is set if the check needs a port.
	connects bool
	// protocol, if set, is the only protocol of a service whose own port the check can use.
	protocol Protocol
	// external is set if another program does the check, so that source and firewall_mark do not apply.
	external bool
	// role is the one that a database must have, if any.
	role DatabaseRole
	// secrets have pointers relative to the check.
	secrets []secretField
	// tls has the TLS settings that the kind supports; those that are unset are nil.
	tls []*TLSCheck
}

// checkKind is a field that holds a kind of check. describe is nil unless the field is set.
type checkKind struct {
	name     string
	describe func() kindCheck
}

func checkField[C any, P interface {
	*C
	describe() kindCheck
}](name string, check P) checkKind {
	if check == nil {
		return checkKind{name: name}
	}
	return checkKind{name, check.describe}
}

type checkKinds []checkKind

func (all checkKinds) configured() (configured []kindCheck) {
	for _, kind := range all {
		if kind.describe != nil {
			check := kind.describe()
			check.name = kind.name
			configured = append(configured, check)
		}
	}
	return configured
}

// names enumerates the kinds for a message.
func (all checkKinds) names() string {
	var names []string
	for _, kind := range all {
		names = append(names, kind.name)
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}
