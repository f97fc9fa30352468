// Package kernelsite is the model's site on a real kernel: network namespaces, agent processes, BIRD and Terraform.
package kernelsite

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// scriptDir holds the programs of check scripts and hooks.
const scriptDir = "/run/scripts"

// Programs holds the absolute paths of the binaries under test.
type Programs struct{ Agent, Provider, Terraform string }

// site lasts as long as its guest, and is never taken down.
type site struct {
	*fixture.Site
	dialer
	topology  edit.Topology
	directors []*node
	servers   map[netip.Addr]*lab.Host
	routers   []model.Router
	terraform *terraform
}

// Run runs a job, and appends the agents' logs to log. It needs a new guest, which it does not clean up.
func Run(ctx context.Context, p Programs, job model.Job, progress, log io.Writer) (model.Report, error) {
	if !lab.IsGuest() {
		return model.Report{}, errors.New("the model-based test runs only in a guest")
	}
	if topology := job.Sequence.Layout.Topology; !slices.Contains(edit.Topologies, topology) {
		return model.Report{}, onlySimulated("the topology " + string(topology))
	}
	s, err := newSite(ctx, p.Agent, job.Sequence.Layout.Topology)
	if err != nil {
		return model.Report{}, err
	}
	if s.terraform, err = newTerraform(s, p, job.Sequence.Layout.Parallelism); err != nil {
		return model.Report{}, err
	}
	if s.dialer, err = newDialer(ctx, s.Client); err != nil {
		return model.Report{}, err
	}
	report, err := job.Run(ctx, s, progress, log)
	for _, d := range s.directors {
		fmt.Fprintf(log, "=== log of %s\n%s\n", d.name, d.Log())
	}
	return report, err
}

func (*site) Databases() (model.Databases, error) { return nil, onlySimulated("databases") }

func (s *site) Directors() (all []model.Director) {
	for _, d := range s.directors {
		all = append(all, d)
	}
	return all
}

func (s *site) Routers() []model.Router { return s.routers }
func (*site) Changes() <-chan struct{}  { return nil }
func (*site) Slack() time.Duration      { return 10 * time.Second }

func (s *site) Terraform(as model.Credential) (model.Terraform, error) {
	if as != model.Admin {
		return nil, onlySimulated("the token " + string(as))
	}
	return s.terraform, nil
}

func onlySimulated(what string) error {
	return fmt.Errorf("%w: only make sim has %s", errors.ErrUnsupported, what)
}

func (s *site) SetServer(address netip.Addr, connected bool) error {
	if connected {
		return s.servers[address].Restore()
	}
	return s.servers[address].Isolate()
}

func newSite(ctx context.Context, agent string, topology edit.Topology) (s *site, err error) {
	if err := prepareGuest(ctx); err != nil {
		return nil, err
	}
	s = &site{topology: topology, servers: map[netip.Addr]*lab.Host{}}
	options := fmt.Sprintf("scripts {\n directory = %q\n allow_inline = true\n}\ntracked_files = [%q, \"%s\"]", scriptDir,
		scriptDir+"/maintenance", strings.Join(edit.PoolFiles, `", "`))
	if s.Site, err = fixture.NewSite(ctx, fixture.Config{Binary: agent, Dir: os.TempDir(), Options: options, Readers: true}); err != nil {
		return nil, err
	}
	for number, role := range model.ServerRoles {
		if err := s.addServer(ctx, number, role); err != nil {
			return nil, err
		}
	}
	if topology == edit.Anycast {
		if err := s.addRouters(ctx); err != nil {
			return nil, err
		}
	}
	return s, s.addDirectors(ctx)
}

// prepareGuest loads the tunnel modules and installs the scripts, as copies of BusyBox, which starts quickly.
func prepareGuest(ctx context.Context) error {
	if output, err := exec.CommandContext(ctx, "modprobe", "-a", "ipv6", "ipip", "ip_gre", "fou").CombinedOutput(); err != nil {
		return fmt.Errorf("modprobe: %w: %s", err, output)
	}
	path, err := exec.LookPath("busybox")
	if err != nil {
		return err
	}
	busybox, err := os.ReadFile(path)
	err = errors.Join(err, os.Chmod(filepath.Dir(scriptDir), 0o755), os.Mkdir(scriptDir, 0o755))
	for _, file := range edit.PoolFiles {
		err = errors.Join(err, os.WriteFile(file, backend.PoolFile(filepath.Base(file)), 0o644))
	}
	for _, name := range []string{"true", "false", "sleep", "wget"} {
		err = errors.Join(err, os.WriteFile(filepath.Join(scriptDir, name), busybox, 0o755))
	}
	return err
}

// addServer adds a real server that accepts every VIP by every forwarding method.
func (s *site) addServer(ctx context.Context, number byte, role string) error {
	address := model.HostAddress(number)
	host, err := s.AddHost(model.ServerName(address), number)
	if err != nil {
		return err
	}
	s.servers[address] = host
	certFile, keyFile, err := s.Agent.CA.Issue(backend.Domain, address)
	if err != nil {
		return err
	}
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return err
	}
	return errors.Join(host.RealServerDR(model.HostAddress(100)), backend.Start(ctx, host, role, certificate), serveUDP(ctx, host), host.IP(ctx, `
		address add 192.0.2.101/32 dev lo
		address add 192.0.2.102/32 dev lo
		address add 203.0.113.100/32 dev lo
		address add 203.0.113.101/32 dev lo
		link set tunl0 up
		link set gre0 up
		fou add port 6080 gue
		route add 192.0.2.1 via 192.0.2.99 table 99
		route add 192.0.2.3 via 192.0.2.99 table 99
		rule add table 99 from `+address.String()))
}

func (s *site) IsolateFromServers(ctx context.Context, directors ...string) (err error) {
	commands := "route flush type blackhole"
	for _, d := range s.directors {
		if slices.Contains(directors, d.name) {
			commands += "\nroute add blackhole " + model.HostAddress(d.number).String()
		}
	}
	for _, server := range s.servers {
		err = errors.Join(err, server.IP(ctx, commands))
	}
	return err
}

func serveUDP(ctx context.Context, h *lab.Host) error {
	return h.Do(func() error {
		for port, respond := range backend.UDP {
			conn, err := net.ListenUDP("udp4", &net.UDPAddr{Port: int(port)})
			if err != nil {
				return err
			}
			context.AfterFunc(ctx, func() { _ = conn.Close() })
			go func() {
				for buffer := make([]byte, 1500); ; {
					n, from, err := conn.ReadFrom(buffer)
					if err != nil {
						return
					}
					_, _ = conn.WriteTo(respond(buffer[:n]), from) // the sender may be unreachable
				}
			}()
		}
		return nil
	})
}
