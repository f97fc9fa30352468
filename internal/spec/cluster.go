package spec

import (
	"cmp"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
)

// ReaderName is the common name of the certificate with which a director queries its partners. It has read-only access.
const ReaderName = "lvs-agent-reader"

// TerraformName is the name of the certificate and the token that lvs-agent init creates for Terraform. Without auth.clients,
// no other certificate has write access.
const TerraformName = "terraform"

// AllIsWell is the verdict on a director or cluster without an alarm.
const AllIsWell = "all is well"

// Cluster is the status of all directors, as one of them sees it.
type Cluster struct {
	Directors []ClusterDirector `json:"directors" doc:"the responding director first, then the others that it knows, by name"`
	Serving   *Serving          `json:"serving,omitzero" doc:"whether the services are served and redundant"`
}

// ClusterDirector is one director of a cluster.
type ClusterDirector struct {
	Name      string         `json:"name" doc:"the name that it reports or, until it has responded, its name in Terraform or agent.hcl"`
	Endpoint  string         `json:"endpoint,omitempty" doc:"where it was queried; omitted for the responding director"`
	Status    *Status        `json:"status,omitzero" doc:"omitted while it cannot be reached"`
	Error     string         `json:"error,omitempty" doc:"why it cannot be reached, and how to fix that"`
	ErrorCode ContactFailure `json:"error_code,omitempty" doc:"stable code of the error: refused, silent, reader or other; later versions add codes"`
	// Events are the latest events in order. They are collected only while a client follows the cluster.
	Events []Event `json:"-"`
	// Snapshot is nil if it could not be read. Error has the reason.
	Snapshot *Snapshot `json:"-"`
	// NoAccess means that the director may be fine, but there is no credential or endpoint to query it with.
	NoAccess bool `json:"-"`
}

// ContactFailure is why a director cannot be queried.
type ContactFailure string

// The contact failures.
const (
	// ContactRefused means that its host rejects connections to the API.
	ContactRefused ContactFailure = "refused"
	// ContactSilent means a timeout, or that there is no route.
	ContactSilent ContactFailure = "silent"
	// ContactReader means that the querying director lacks a certificate.
	ContactReader ContactFailure = "reader"
	ContactOther  ContactFailure = "other"
)

// Unreachable returns the problem of a director with an Error.
func (d ClusterDirector) Unreachable() Warning {
	return Warning{
		Code: WarningDirectorUnreachable, Object: Subject{Name: "director " + d.Name}, Message: "it cannot be reached: " + d.Error,
		Director: d.Name, Reason: string(d.ErrorCode), Evidence: d.Error,
	}
}

// ReaderAtFault begins the Error of a director if its cause is on the one that queries it.
const ReaderAtFault = "this director "

// Reachable returns the directors that have a status.
func (c Cluster) Reachable() []ClusterDirector {
	return slices.DeleteFunc(slices.Clone(c.Directors), func(d ClusterDirector) bool { return d.Status == nil })
}

// Resigning returns the director that serves the VIPs of an instance while it awaits a successor, or "".
func (c Cluster) Resigning(instance string) string {
	for _, d := range c.Reachable() {
		if d.Status.VRRPInstances[instance].Resigning {
			return d.Name
		}
	}
	return ""
}

// NamesIn returns the sorted keys that some objects have on any director.
func NamesIn[V any](c Cluster, objects func(*Status) map[string]V) (names []string) {
	for _, d := range c.Reachable() {
		names = slices.AppendSeq(names, maps.Keys(objects(d.Status)))
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// Partners are the other directors of a cluster: their endpoints, by name.
type Partners map[string]string

// Addresses returns the endpoints whose host is an IP address.
func (p Partners) Addresses() (all []netip.AddrPort) {
	for _, name := range slices.Sorted(maps.Keys(p)) {
		endpoint, err := url.Parse(p[name])
		if err != nil {
			continue
		}
		if api, err := netip.ParseAddrPort(net.JoinHostPort(endpoint.Hostname(), cmp.Or(endpoint.Port(), "443"))); err == nil {
			all = append(all, api)
		}
	}
	return all
}

// maxPartners is several times the size of the largest clusters. Each partner is queried separately.
const maxPartners = 64

// Validate checks the names. internal/client validates the endpoints.
func (p Partners) Validate() (errs FieldErrors) {
	if len(p) > maxPartners {
		errs.add("", "there are %d partners: use at most %d", len(p), maxPartners)
	}
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if bad := misnamed(name); bad != "" {
			errs.add(pointer("", name), "%s", bad)
		}
	}
	return errs
}
