package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"math"
	"net/netip"
	"slices"
	"time"
)

// HealthCheck is how the real servers of a service are checked. Every kind that is named must pass.
type HealthCheck struct {
	Interval Duration `json:"interval" required:"false" doc:"default 2s; time between two checks of a server, from start to start; 10ms to 24h"`
	Timeout  Duration `json:"timeout" required:"false" doc:"default 1s, or half the interval if that is 1s or less; a check fails without a response in this time; less than the interval, unless retry_interval is set"`
	Rise     int      `json:"rise" minimum:"1" maximum:"255" required:"false" default:"1" doc:"consecutive passes needed to mark a server healthy"`
	Fall     int      `json:"fall" minimum:"1" maximum:"255" required:"false" default:"3" doc:"consecutive failures needed to mark a server unhealthy"`
	// RetryInterval is nil if failed checks are repeated at Interval.
	RetryInterval *Duration `json:"retry_interval,omitzero" required:"false" doc:"time from the end of a failed check to the next check, until the server passes or has failed fall times; 10ms to 24h; if omitted, interval applies"`
	// OnlyWhenActive suspends the checks on directors that do not need their results.
	OnlyWhenActive bool `json:"only_when_active,omitzero" required:"false" doc:"run checks only while the service's VIP is active here; otherwise servers keep their last state, and one that was never checked counts as up; an address that belongs to no VRRP instance is always active; default false"`
	// FlapDamping keeps a server out of service for longer if it fails repeatedly.
	FlapDamping bool `json:"flap_damping,omitzero" required:"false" doc:"after more than 3 failures in an hour, each further failure doubles the consecutive passes that a server needs to recover, up to 32 times as many; default false"`
	Probes
	Script *ScriptCheck `json:"script,omitzero" required:"false" doc:"a check script passes: it exits with 0, or its process runs"`
	// RequireVIP adds a probe along the clients' path: see VirtualServer.VIPPath. It is false only in a recommended virtual server.
	RequireVIP *bool `json:"require_vip,omitzero" required:"false" doc:"the server must also respond on the VIP, reached by direct routing or through the tunnel as clients reach it; if omitted in a recommended virtual server, the director derives a more lenient probe"`
	// The following fields apply to all kinds except script.
	Source       string `json:"source,omitempty" required:"false" doc:"source address or outgoing network interface; if omitted, the director's routes decide"`
	FirewallMark int64  `json:"firewall_mark,omitzero" minimum:"0" maximum:"4294967295" required:"false" doc:"mark to set on packets, for the director's firewall and routing rules; none if 0 or omitted"`
}

// ScriptCheck runs a check script with the server's address and port in its environment.
type ScriptCheck struct {
	Name          string `json:"name" doc:"name of the check script"`
	DynamicWeight bool   `json:"dynamic_weight,omitzero" required:"false" default:"false" doc:"an exit status of 2 to 255 also passes, and sets the server's weight to the status minus 2; 0 passes with the server's own weight, and 1 fails"`
}

// Validate reports all invalid fields.
func (v *ScriptCheck) Validate() FieldErrors {
	var errs FieldErrors
	if bad := ValidateName(v.Name); bad != nil {
		errs.add("/name", "%s", bad[0].Detail)
	}
	return errs
}

func (v *ScriptCheck) describe() kindCheck { return kindCheck{validate: v.Validate, external: true} }

// DefaultHealthCheck returns a health check with all defaults applied.
func DefaultHealthCheck() HealthCheck {
	interval := Duration(2 * time.Second)
	return HealthCheck{Interval: interval, Timeout: DefaultCheckTimeout(interval), Rise: 1, Fall: 3}
}

// DefaultCheckTimeout returns the default timeout for a check interval: one second, or half the interval if that is a second
// or less.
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

// Validate reports all invalid fields.
func (v *HealthCheck) Validate() FieldErrors {
	var errs FieldErrors
	errs.interval("/interval", v.Interval)
	if v.RetryInterval != nil {
		errs.interval("/retry_interval", *v.RetryInterval)
	}

	switch {
	case v.Timeout <= 0:
		errs.add("/timeout", "%s is not a valid timeout: use more than 0s", v.Timeout)
	case v.RetryInterval != nil:
		if v.Timeout > Duration(maxCheckInterval) {
			errs.add("/timeout", "%s is out of range: use at most %s", v.Timeout, maxCheckInterval)
		}
	case v.Timeout >= v.Interval:
		errs.add("/timeout", "%s is not shorter than the interval of %s: use less, or set retry_interval", v.Timeout, v.Interval)
	}
	errs.consecutiveCount(v.Rise, v.Fall)

	if v.kinds() == nil {
		errs.add("", "a health check requires at least one of %s", v.checkKinds().names())
	}
	for _, kind := range v.kinds() {
		errs = append(errs, kind.validate().Under("/"+kind.name)...)
	}
	errs.noDCSEndpoints(v.PostgreSQL)
	v.validateSocket(&errs)
	return errs
}

// RequiresVIP reports whether the check includes a probe of the VIP. The check may be nil.
func (v *HealthCheck) RequiresVIP() bool { return v != nil && v.RequireVIP != nil && *v.RequireVIP }

// FillDefaults gives the default of require_vip one encoding, for a check in which nothing is derived. The check may be nil.
func (v *HealthCheck) FillDefaults() {
	if v != nil && !v.RequiresVIP() {
		v.RequireVIP = nil
	}
}

// FailureTime returns how long the checks take at most to find a server unhealthy.
func (v *HealthCheck) FailureTime() time.Duration {
	between := v.Interval
	if v.RetryInterval != nil {
		between = max(between, *v.RetryInterval+v.Timeout)
	}
	return time.Duration(v.Fall)*between.Std() + v.Timeout.Std()
}

// RecoveryTime returns how long the checks take at most to find a server healthy once it responds again.
func (v *HealthCheck) RecoveryTime() time.Duration {
	wait := time.Duration(v.Rise) * v.Interval.Std()

	// A new server that failed its first check waits for a retry.
	if v.RetryInterval != nil {
		wait = max(wait, v.RetryInterval.Std())
	}
	return wait + v.Timeout.Std()
}

// validateSocket reports what is wrong with the source address and the mark.
func (v *HealthCheck) validateSocket(errs *FieldErrors) {
	if v.FirewallMark < 0 || v.FirewallMark > math.MaxUint32 {
		errs.add("/firewall_mark", "%d is out of range: use 1 to 4294967295, or omit it", v.FirewallMark)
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
			errs.add("/source", "a script opens its own connections: omit it, or add another kind of check")
		}
		if v.FirewallMark != 0 {
			errs.add("/firewall_mark", "a script opens its own connections: omit it, or add another kind of check")
		}
	}
}

// fromSource reports a source address whose family is not that of the target.
func (e *FieldErrors) fromSource(source netip.Addr, kind string, to netip.Addr) {
	if to.IsValid() && FamilyOf(to) != FamilyOf(source) {
		e.add("/source", "from source %s, the health check %s cannot reach %s, which is %s: "+
			"use a source of that family, or an interface", source, kind, to, FamilyOf(to))
	}
}

// checkKinds lists every kind of check.
func (v *HealthCheck) checkKinds() checkKinds {
	return append(v.probeKinds(), checkField("script", v.Script))
}

// kinds returns the kinds of check that are configured.
func (v *HealthCheck) kinds() []kindCheck { return v.checkKinds().configured() }

func (v *HealthCheck) secrets() []secretField {
	if v == nil {
		return nil
	}
	return under("/health_check", v.probeSecrets())
}

// admit reports why a server cannot be checked that way.
func (v *HealthCheck) admit(server netip.AddrPort) FieldErrors {
	var errs FieldErrors
	for _, kind := range v.kinds() {
		if kind.connects && kind.port == nil && server.Port() == 0 {
			errs.add("/port", "the health check %s uses the server's port, which is 0: set a port on the check, or use nat and a port",
				kind.name)
		}

		probesServer := !kind.external && !kind.address.IsValid()
		if source, err := netip.ParseAddr(v.Source); err == nil && probesServer {
			var problems FieldErrors
			problems.fromSource(source, kind.name, server.Addr())
			errs = append(errs, problems.Under("/health_check")...)
		}
	}
	return errs
}

// validateProtocol reports a check on the service's own port with a protocol that the service cannot speak. TCP and HTTP checks of UDP
// services are fine: name servers listen on both, and HTTP/3 servers also speak HTTP/2.
func (v *VirtualServer) validateProtocol(errs *FieldErrors, at string, check *HealthCheck) {
	if v.FirewallMark != 0 {
		return // A service by firewall mark has no single port.
	}

	for _, kind := range check.kinds() {
		usesServicePort := kind.port == nil
		otherProtocol := kind.protocol != "" && kind.protocol != v.Protocol
		if usesServicePort && otherProtocol && slices.Contains(Protocols(), string(v.Protocol)) {
			errs.add(at, "the health check %s uses %s, and the service's port is %s: "+
				"set a separate port on the check, or use another kind", kind.name, kind.protocol, v.Protocol)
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
