package spec

import (
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// HealthCheck is how the real servers of a service are checked. Every kind that is named must pass.
type HealthCheck struct {
	Interval Duration `json:"interval" required:"false" doc:"default 2s; time between two checks of a server, from start to start; 10ms to 24h"`
	Timeout  Duration `json:"timeout" required:"false" doc:"default 1s, or half the interval where that is 1s or less; a check without an answer by then has failed; less than the interval, unless retry_interval is set"`
	Rise     int      `json:"rise" minimum:"1" maximum:"255" required:"false" default:"1" doc:"passes in a row that bring a server in"`
	Fall     int      `json:"fall" minimum:"1" maximum:"255" required:"false" default:"3" doc:"failures in a row that take a server out"`
	// RetryInterval is nil if failed checks are repeated at Interval.
	RetryInterval *Duration `json:"retry_interval,omitzero" required:"false" doc:"time from the end of a failed check to the next check, until the server passes or has failed fall times; 10ms to 24h; if omitted, interval applies"`
	// OnlyWhenActive spares the real servers the checks of directors that do not need them.
	OnlyWhenActive bool `json:"only_when_active,omitzero" required:"false" doc:"checks run only while the service's address is active here; elsewhere servers stay what they last were, and one that was never checked counts as up; an address that belongs to no VRRP instance is always active; default false"`
	// FlapDamping makes a server that fails again and again stay out for longer.
	FlapDamping bool         `json:"flap_damping,omitzero" required:"false" doc:"a server that has failed more than 3 times in an hour takes twice as many passes in a row to come back for each time more, up to 32 times as many; default false"`
	TCP         *TCPCheck    `json:"tcp,omitzero" required:"false" doc:"a TCP connection is accepted, and answered as expected"`
	HTTP        *HTTPCheck   `json:"http,omitzero" required:"false" doc:"an HTTP request is answered as expected"`
	DNS         *DNSCheck    `json:"dns,omitzero" required:"false" doc:"a DNS question is answered as expected"`
	GRPC        *GRPCCheck   `json:"grpc,omitzero" required:"false" doc:"the server's gRPC health service says that it serves"`
	SMTP        *SMTPCheck   `json:"smtp,omitzero" required:"false" doc:"a mail server greets and answers EHLO"`
	UDP         *UDPCheck    `json:"udp,omitzero" required:"false" doc:"a datagram is answered as expected, or not refused"`
	Ping        *PingCheck   `json:"ping,omitzero" required:"false" doc:"an echo request is answered"`
	Script      *ScriptCheck `json:"script,omitzero" required:"false" doc:"a check script passes: it exits with 0, or its process runs"`
	// RequireVIP adds a probe along the clients' path: see VirtualServer.VIPPath.
	RequireVIP bool `json:"require_vip,omitzero" required:"false" doc:"the server must also respond on the VIP, reached by direct routing or through the tunnel as clients reach it; default false"`
	// Of all kinds but script:
	Source       string `json:"source,omitempty" required:"false" doc:"address that packets come from, or network interface that they leave by; left out, the director's routes decide"`
	FirewallMark int64  `json:"firewall_mark,omitzero" minimum:"0" maximum:"4294967295" required:"false" doc:"mark that packets bear, for the director's firewall and routing rules; left out, or 0, they have none"`
}

// ScriptCheck runs a check script with the server's address and port in its environment.
type ScriptCheck struct {
	Name          string `json:"name" doc:"name of the check script"`
	DynamicWeight bool   `json:"dynamic_weight,omitzero" required:"false" default:"false" doc:"an exit status of 2 to 255 passes, too, and is the server's weight plus 2; 0 passes with the server's own weight, 1 fails"`
}

// Validate reports everything that is wrong with the values themselves.
func (v *ScriptCheck) Validate() FieldErrors {
	var errs FieldErrors
	if bad := ValidateName(v.Name); bad != nil {
		errs.add("/name", "%s", bad[0].Detail)
	}
	return errs
}

func (v *ScriptCheck) describe() kindCheck { return kindCheck{validate: v.Validate, external: true} }

// DefaultHealthCheck returns a health check in which everything that has a default has it.
func DefaultHealthCheck() HealthCheck {
	interval := Duration(2 * time.Second)
	return HealthCheck{Interval: interval, Timeout: DefaultCheckTimeout(interval), Rise: 1, Fall: 3}
}

// DefaultCheckTimeout returns the timeout of health checks that come at an interval, where none is given: a second, or
// half the interval where that is no longer than a second.
func DefaultCheckTimeout(interval Duration) Duration {
	if usual := Duration(time.Second); usual < interval {
		return usual
	}
	return interval / 2
}

// UnmarshalJSONFrom fills in the defaults.
func (v *HealthCheck) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain HealthCheck
	*v = DefaultHealthCheck()
	v.Timeout = unset
	if err := json.UnmarshalDecode(dec, (*plain)(v)); err != nil {
		return err
	}
	if v.Timeout == unset {
		v.Timeout = DefaultCheckTimeout(v.Interval)
	}
	return nil
}

// Validate reports everything that is wrong with the values themselves.
func (v *HealthCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.interval("/interval", v.Interval)
	if v.RetryInterval != nil {
		errs.interval("/retry_interval", *v.RetryInterval)
	}
	switch {
	case v.Timeout <= 0:
		errs.add("/timeout", "%s is no time to answer in: use more than 0s", v.Timeout)
	case v.RetryInterval != nil:
		if v.Timeout > Duration(maxCheckInterval) {
			errs.add("/timeout", "%s is out of range: use at most %s", v.Timeout, maxCheckInterval)
		}
	case v.Timeout >= v.Interval:
		errs.add("/timeout", "%s is not shorter than the interval of %s: use less, or set retry_interval", v.Timeout, v.Interval)
	}
	errs.inARow(v.Rise, v.Fall)
	if v.kinds() == nil {
		errs.add("", "a health check names at least one of %s", v.kindNames())
	}
	for _, kind := range v.kinds() {
		errs = append(errs, kind.validate().Under("/"+kind.name)...)
	}
	v.validateSocket(&errs)
	return errs
}

// RecoveryTime returns how long the checks take at most to find a server healthy once it responds again.
func (v *HealthCheck) RecoveryTime() time.Duration {
	wait := time.Duration(v.Rise) * v.Interval.Std()
	if v.RetryInterval != nil { // a new server that failed its first check waits for a retry
		wait = max(wait, v.RetryInterval.Std())
	}
	return wait + v.Timeout.Std()
}

// validateSocket reports what is wrong with the source address and the mark.
func (v *HealthCheck) validateSocket(errs *FieldErrors) {
	if v.FirewallMark < 0 || v.FirewallMark > math.MaxUint32 {
		errs.add("/firewall_mark", "%d is out of range: use 1 to 4294967295, or leave it out", v.FirewallMark)
	}
	source, err := netip.ParseAddr(v.Source)
	switch {
	case v.Source == "":
	case err != nil && !isInterfaceName(v.Source):
		errs.add("/source", "%q is neither an address nor the name of a network interface: write 192.0.2.11 or eth1", v.Source)
	case err == nil:
		if bad := unicast(source); bad != "" {
			errs.add("/source", "%s", bad)
			break
		}
		for _, kind := range v.kinds() {
			errs.fromSource(source, kind.name, kind.address)
		}
	}
	if kinds := v.kinds(); len(kinds) == 1 && kinds[0].external {
		if v.Source != "" {
			errs.add("/source", "a script makes its own connections: leave it out, or name another kind, too")
		}
		if v.FirewallMark != 0 {
			errs.add("/firewall_mark", "a script makes its own connections: leave it out, or name another kind, too")
		}
	}
}

// fromSource reports a source address whose family is not that of the target.
func (e *FieldErrors) fromSource(source netip.Addr, kind string, to netip.Addr) {
	if to.IsValid() && FamilyOf(to) != FamilyOf(source) {
		e.add("/source", "from %s the health check %s cannot go to %s, which is %s: use a source of that family, or an interface", source, kind, to, FamilyOf(to))
	}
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
	// secrets have pointers relative to the check.
	secrets []secretField
	// tls has the TLS settings that the kind supports; those that are unset are nil.
	tls []*TLSCheck
}

// checkKind is a field of HealthCheck that holds a kind of check. describe is nil unless the field is set.
type checkKind struct {
	name     string
	describe func() kindCheck
}

// checkKinds lists every kind of check.
func (v *HealthCheck) checkKinds() []checkKind {
	return []checkKind{
		checkField("tcp", v.TCP),
		checkField("http", v.HTTP),
		checkField("dns", v.DNS),
		checkField("grpc", v.GRPC),
		checkField("smtp", v.SMTP),
		checkField("udp", v.UDP),
		checkField("ping", v.Ping),
		checkField("script", v.Script),
	}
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

// kinds returns the kinds of check that are configured.
func (v *HealthCheck) kinds() (configured []kindCheck) {
	for _, kind := range v.checkKinds() {
		if kind.describe != nil {
			check := kind.describe()
			check.name = kind.name
			configured = append(configured, check)
		}
	}
	return configured
}

// kindNames enumerates all kinds of check for a message.
func (v *HealthCheck) kindNames() string {
	var names []string
	for _, kind := range v.checkKinds() {
		names = append(names, kind.name)
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

func (v *HealthCheck) secrets() (all []secretField) {
	if v == nil {
		return nil
	}
	for _, kind := range v.kinds() {
		all = append(all, under("/health_check/"+kind.name, kind.secrets)...)
	}
	return all
}

// ClientCertificates returns the PEM chains that the check presents to servers.
func (v *HealthCheck) ClientCertificates() (chains []string) {
	for _, kind := range v.kinds() {
		for _, tls := range kind.tls {
			if tls != nil && tls.ClientCertPEM != "" {
				chains = append(chains, tls.ClientCertPEM)
			}
		}
	}
	return chains
}

// admit reports why a server cannot be checked that way.
func (v *HealthCheck) admit(server netip.AddrPort) FieldErrors {
	var errs FieldErrors
	for _, kind := range v.kinds() {
		if kind.connects && kind.port == nil && server.Port() == 0 {
			errs.add("/port", "the health check %s goes to the server's port, and 0 is none: give the check a port, or use nat and a port", kind.name)
		}
		if source, err := netip.ParseAddr(v.Source); err == nil && !kind.external && !kind.address.IsValid() {
			var problems FieldErrors
			problems.fromSource(source, kind.name, server.Addr())
			errs = append(errs, problems.Under("/health_check")...)
		}
	}
	return errs
}

// speaks reports a check on the service's own port with a protocol that the service cannot speak. TCP and HTTP checks
// of UDP services are fine: name servers answer on both, and HTTP/3 servers also speak HTTP/2.
func (v *VirtualServer) speaks(errs *FieldErrors, at string, check *HealthCheck) {
	if v.FirewallMark != 0 {
		return // it has many ports
	}
	for _, kind := range check.kinds() {
		if speaks := kind.protocol; speaks != "" && kind.port == nil && v.Protocol != speaks && slices.Contains(Protocols(), string(v.Protocol)) {
			errs.add(at, "the health check %s speaks %s, and the service's port is %s: give the check a port of its own, or use another kind", kind.name, speaks, v.Protocol)
		}
	}
}

// checkTarget reports what is wrong with a check's own address and port.
func (e *FieldErrors) checkTarget(address netip.Addr, port *int) {
	if address.IsValid() {
		if bad := unicast(address); bad != "" {
			e.add("/address", "%s", bad)
		}
	}
	if port != nil {
		e.within("/port", *port, 1, 65535)
	}
}
