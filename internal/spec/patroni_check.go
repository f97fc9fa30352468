package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// PatroniCheck lets the Patroni that manages a PostgreSQL server decide whether it is the primary. It has no address, because
// one Patroni would then speak for all servers.
type PatroniCheck struct {
	Port int       `json:"port" required:"false" default:"8008" minimum:"1" maximum:"65535" doc:"port of the REST API on the database's host"`
	TLS  *TLSCheck `json:"tls,omitzero" required:"false" doc:"use HTTPS; plaintext if omitted"`

	DCSEndpoints []string `json:"dcs_endpoints,omitempty" required:"false" doc:"IP address and port of each member of Patroni's configuration store; a leader that reaches neither their majority nor another director fails; only in a check script"`
}

// maxDCSEndpoints exceeds the cluster sizes that etcd and Consul recommend.
const maxDCSEndpoints = 9

// DefaultPatroniCheck returns a Patroni check with all defaults applied.
func DefaultPatroniCheck() PatroniCheck { return PatroniCheck{Port: 8008} }

// UnmarshalJSONFrom fills in the defaults.
func (v *PatroniCheck) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain PatroniCheck
	*v = DefaultPatroniCheck()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

func (v *DatabaseCheck) validatePatroni(engine DatabaseEngine) (errs FieldErrors) {
	switch {
	case v.Patroni == nil:
		return nil
	case engine != PostgreSQL:
		errs.add("/patroni", "only a postgresql check can query Patroni: omit it")
	case v.Role != RolePrimary:
		errs.add("/patroni", `it decides only which server is the primary: set role = "primary", or omit patroni`)
	}

	errs.within("/patroni/port", v.Patroni.Port, 1, 65535)
	errs.dcsEndpoints("/patroni/dcs_endpoints", v.Patroni.DCSEndpoints)
	if v.Patroni.TLS != nil {
		errs = append(errs, v.Patroni.TLS.Validate().Under("/patroni/tls")...)
	}
	return errs
}

func (e *FieldErrors) dcsEndpoints(pointer string, endpoints []string) {
	if len(endpoints) > maxDCSEndpoints {
		e.add(pointer, "%d endpoints are too many: list at most %d", len(endpoints), maxDCSEndpoints)
		return
	}

	for i, text := range endpoints {
		at := fmt.Sprintf("%s/%d", pointer, i)

		// A partition may cut off the name servers too, so host names are not accepted.
		switch endpoint, err := netip.ParseAddrPort(text); {
		case err != nil, endpoint.Port() == 0:
			e.add(at, "%q is not an IP address with a port: write 192.0.2.20:2379", text)
		case endpoint.Addr().IsLoopback(), endpoint.Addr().IsUnspecified():
			e.add(at, "%s responds even in a partition: list every member by its address on the network", text)
		case slices.Contains(endpoints[:i], text):
			e.add(at, "%s is listed twice", text)
		}
	}
}

// noDCSEndpoints rejects them in the check of a real server, which may be nil.
func (e *FieldErrors) noDCSEndpoints(v *DatabaseCheck) {
	if v != nil && v.Patroni != nil && len(v.Patroni.DCSEndpoints) > 0 {
		e.add("/postgresql/patroni/dcs_endpoints", "only a check script on the database's own host can detect its partition: omit it")
	}
}

// withPatroni adds the TLS settings of a Patroni check, which may be nil.
func (k kindCheck) withPatroni(v *PatroniCheck) kindCheck {
	if v != nil {
		k.tls = append(k.tls, v.TLS)
		k.secrets = append(k.secrets, under("/patroni/tls", v.TLS.secrets())...)
	}
	return k
}

// PatroniLeader is the member that has the leader lock, according to one Patroni.
type PatroniLeader struct {
	Name  string    `json:"name"`
	Since time.Time `json:"since" doc:"when this director first saw that name"`
}
