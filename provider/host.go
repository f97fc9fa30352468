package provider

import (
	"context"
	"net"
	"os"
	"sync"

	"github.com/hashicorp/terraform-plugin-go/tfprotov6"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/invocation"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// Host is the environment of a provider that shares its process with others.
type Host struct {
	// Dial connects to directors, without a proxy. If nil, the provider uses the real network.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
	// Env has the environment variables, such as LVS_DIRECTORS. Those of the process are ignored.
	Env map[string]string
	// Workspace identifies the Terraform state, and Run one Terraform command in it.
	Workspace, Run string
}

// NewServer returns a provider for one plan or one apply on host. Calling exit acts like the end of a provider process:
// it closes all connections to directors and prevents new ones.
func NewServer(version string, host Host) (_ tfprotov6.ProviderServer, exit func(), _ error) {
	p, exit := newHosted(version, host)
	s, err := newServer(p)
	return s, exit, err
}

// newStandalone returns a provider that has the process to itself.
func newStandalone(version string) *lvsProvider {
	return &lvsProvider{version: version, lookupEnv: os.LookupEnv, origin: ownership.NewOrigin, command: invocation.Parent}
}

func newHosted(version string, host Host) (_ *lvsProvider, exit func()) {
	network := &connections{connect: host.Dial}
	if host.Dial == nil {
		network.connect = new(net.Dialer).DialContext
	}

	return &lvsProvider{
		version: version,
		dial:    network.dial,
		command: invocation.Parent,
		origin:  func() client.Origin { return ownership.OriginOf(host.Workspace, host.Run) },
		lookupEnv: func(name string) (string, bool) {
			value, ok := host.Env[name]
			return value, ok
		},
	}, network.close
}

// connections tracks the connections of one provider. Once closed, it stays closed and has no open connection, even from a
// dial that was in progress.
type connections struct {
	connect client.DialFunc

	// mu guards all and closed. It is not held during a dial.
	mu     sync.Mutex
	all    []net.Conn
	closed bool
}

func (c *connections) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := c.connect(ctx, network, address)
	if err != nil {
		return nil, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		_ = conn.Close() // nothing was sent
		return nil, net.ErrClosed
	}
	c.all = append(c.all, conn)
	return conn, nil
}

func (c *connections) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.all {
		_ = conn.Close() // it may be closed already
	}
	c.all = nil
	c.closed = true
}
