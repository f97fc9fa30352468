package model

import (
	"context"
	"fmt"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// Site is the network that the values in package edit refer to, on real kernels or simulated. In 192.0.2.0/24:
//
//	1         the client
//	2         the operator
//	3         the stranger
//	11-13     directors, which also have 111-113
//	21-25     real servers: two blue, two green and the standby
//	40, 41    the real servers of the team
//	50s, 60s  routers r1 and r2, which lead to the anycast VIPs in 203.0.113.0/24
//	99        the gateway for responses through NAT
//	100-103   VIPs
//	254       the default router of the directors, in the simulation
//
// A site returns errors.ErrUnsupported for a fault or credential that it does not have.
type Site interface {
	Directors() []Director
	Routers() []Router
	Databases() (Databases, error)
	// Terraform returns the working directory of the admin, a copy of it for the reader, or a new one for the team.
	Terraform(Credential) (Terraform, error)
	// Connect connects from a source port to all endpoints, and returns the first connection that gets a response. An
	// attempt fails after two dropped SYNs, a second apart.
	Connect(port uint16, endpoints ...netip.AddrPort) (Connection, error)
	// ConnectAsStranger is Connect from edit.Stranger.
	ConnectAsStranger(port uint16, endpoints ...netip.AddrPort) (Connection, error)
	// Changes receives when the path of a new connection may have changed. It may be nil.
	Changes() <-chan struct{}
	// IsolateFromServers drops the servers' responses to these directors, and to no others.
	IsolateFromServers(ctx context.Context, directors ...string) error
	// SetServer connects a real server to the network, or disconnects it.
	SetServer(address netip.Addr, connected bool) error
	// Slack is how much a busy host may add to any time limit.
	Slack() time.Duration
}

// Director is a host with an agent.
type Director interface {
	Boot(context.Context) error
	// ShutDown stops the agent, and Crash cuts the power. Both discard everything that is not on disk.
	ShutDown() error
	Crash() error
	EraseDisk() error
	// SetFault injects or clears a failure of the network, the disk or a process.
	SetFault(kind edit.FaultKind, active bool) error
	// Holds reports whether a VIP is on an interface that is up.
	Holds(vip netip.Addr) (bool, error)
	// Table returns the kernel's IPVS table as rows such as "TCP 192.0.2.100:80 wrr" and
	// "FWM 00000007 -> 192.0.2.21:0 Route 1".
	Table() ([]string, error)
	Call(ctx context.Context, as Credential, method, path, body string, header http.Header) (status int, response string, err error)
}

// Databases are the servers on the directors, by the name of the director. At first, that of d1 is the true primary.
type Databases interface {
	// Promote makes a replica the true primary. The former one stays writable.
	Promote(director string)
	// Demote makes a server a replica.
	Demote(director string)
	// RestartEmpty restarts a replica as a primary without data.
	RestartEmpty(director string)
}

// Router is a BGP router between the client and the directors.
type Router interface {
	// NextHops returns the names of the directors to which it forwards a VIP.
	NextHops(vip netip.Addr) ([]string, error)
	HasSession(ctx context.Context, routerID string) (bool, error)
}

// Connection is a client's HTTP connection.
type Connection interface {
	// Request fails with syscall.ECONNRESET after a reset, and with another error after five dropped segments.
	Request() error
	// Peers returns where the connection leads, and the name of the host that responded.
	Peers() (endpoint netip.AddrPort, server string)
	Close()
}

// Terraform is a working directory. A canceled context kills Terraform and the provider.
type Terraform interface {
	// Directors returns the initial value of LVS_DIRECTORS.
	Directors() string
	Setenv(name, value string)
	// Write replaces the configuration. The resources in it wait for the sources.
	Write(hcl string, sources ...edit.Source) error
	SavePlan(context.Context) Result
	HasChanges(context.Context) (bool, Result)
	// Apply applies the saved plan, or a new one. It calls onChange when it begins to change resources.
	Apply(ctx context.Context, saved bool, onChange func()) Result
	// ApplyInContainer applies the saved plan with a run ID that is the same each time.
	ApplyInContainer(ctx context.Context, onChange func()) Result
	// Checkout returns a copy with the same credential and path, as another job of a pipeline has.
	Checkout() (Terraform, error)
}

// Credential names a token.
type Credential string

// The credentials.
const (
	Admin  Credential = "admin"
	Reader Credential = "reader"
	Team   Credential = "team"
)

// Scopes has the scope of each token.
var Scopes = map[Credential]string{Admin: "write", Reader: "read", Team: "servers:web,shop@192.0.2.40/31"}

// ServerRoles has the role of each real server, by the last byte of its address.
var ServerRoles = map[byte]string{21: "blue", 22: "blue", 23: "green", 24: "green", 25: "standby"}

// Peerings are the session parameters that a router expects on each of its consecutive addresses.
var Peerings = []struct {
	RouterAS, DirectorAS uint32
	Password             string
	BFD, TTLSecurity     bool
}{
	{RouterAS: 65000, DirectorAS: 65001, BFD: true},
	{RouterAS: 65000, DirectorAS: 65001},
	{RouterAS: 65000, DirectorAS: 65001, Password: "secret"},
	{RouterAS: 65010, DirectorAS: 65001},
	{RouterAS: 65000, DirectorAS: 65011},
	{RouterAS: 65000, DirectorAS: 65001, TTLSecurity: true},
}

// ARPTimeout is how long a host keeps using a neighbor that no longer responds.
const ARPTimeout = 30 * time.Second

// RouterLag is how long a router forwards by its old routes after an update, as hardware does.
const RouterLag = 400 * time.Millisecond

// StandbyServer is the sorry or backup server. A client that reaches it is not served.
const StandbyServer = "rs25"

// HostAddress returns an address in the site's network.
func HostAddress(number byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, number}) }

// ServerName returns the name by which a real server responds.
func ServerName(address netip.Addr) string { return fmt.Sprintf("rs%d", address.As4()[3]) }

// Result is the outcome of a Terraform command.
type Result struct {
	Output string
	Err    error
}

var sourceExcerpt = regexp.MustCompile(`(?m)^ +(on main.tf|\d+:).*$`)

// firstError returns the beginning of Terraform's first error, on one line.
func (r Result) firstError() string {
	_, text, found := strings.Cut("\n"+r.Output, "\nError: ")
	if !found {
		return fmt.Sprint(r.Err)
	}
	text, _, _ = strings.Cut(text, "\nError: ")
	return fmt.Sprintf("%.500s", strings.Join(strings.Fields(sourceExcerpt.ReplaceAllString(text, "")), " "))
}
