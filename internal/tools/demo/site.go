package demo

import (
	"context"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// The network that examples/ha-pair-dr describes.
var (
	VIP     = netip.MustParsePrefix("192.0.2.100/24")
	Service = netip.AddrPortFrom(VIP.Addr(), 80)
)

// RequestInterval is the time between the client's requests.
const RequestInterval = 40 * time.Millisecond

// Site is a client, two directors with running agents, and two real servers. They are on a real kernel or simulated.
type Site struct {
	// Description says which.
	Description string
	D1, D2      Director

	// Terraform runs on the host Operator, or in this process's network if that is nil. It keeps its files in Dir.
	Operator  *lab.Host
	Dir       string
	Variables map[string]string

	// RunClient sends requests to Service until ctx is canceled, and records them in Probe.
	RunClient func(ctx context.Context) error
	Probe     *traffic.Probe

	// RestartBackup kills the agent of D2 and starts it again. It is nil if the site's kernel does not outlast its agent.
	RestartBackup func(context.Context) error
}

// Director is a host with an agent.
type Director interface {
	// Crash kills the agent and disconnects the host. Boot undoes that.
	Crash() error
	Boot(context.Context) error

	Holds(vip netip.Addr) (bool, error)
	// Table returns the IPVS table, with its lines in a fixed order.
	Table(context.Context) (string, error)
	Call(ctx context.Context, method, path, body string) (status int, response string, err error)
	Log() string
}
