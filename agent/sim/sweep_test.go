package sim

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// The sweeps vary one duration across its range. With -v, each cell logs what it cost.

const proxyPairHCL = `
resource "lvs_check_script" "proxy" {
  name = "proxy"
  fall = 2
  tcp  = { port = 80 }
}
resource "lvs_vrrp_instance" "web" {
  name              = "web"
  virtual_router_id = 61
  interface         = "eth0"
  virtual_addresses = ["192.0.2.100/24"]
  service_ports     = ["80"]
  members           = { d1 = { priority = 150 }, d2 = { priority = 100 } }
  track_scripts     = { (lvs_check_script.proxy.name) = { weight = -60 } }
  %s
}`

const recommended = `yield_on = ["service", "network"]
  drain_timeout = "5m"
`

// proxyPair takes further attributes of the instance, and pairs of old and new text.
func proxyPair(attributes string, replacements ...string) service {
	return service{pair: edit.Proxy, configuration: strings.NewReplacer(replacements...).Replace(fmt.Sprintf(proxyPairHCL, attributes))}
}

// cost is what a client saw during some time.
type cost struct {
	outage    time.Duration
	takeovers int
}

func (c cost) String() string {
	return fmt.Sprintf("%.1f s down, %d takeovers", c.outage.Seconds(), c.takeovers)
}

// measure opens connections for some time, without retransmissions.
func (c *cluster) measure(lasts time.Duration) (total cost) {
	const step = 100 * time.Millisecond

	held := map[*director]bool{c.d1: c.d1.holdsClusterVIP(), c.d2: c.d2.holdsClusterVIP()}
	for range lasts / step {
		time.Sleep(step)
		if !c.acceptsClient() {
			total.outage += step
		}

		for d, before := range held {
			held[d] = d.holdsClusterVIP()
			if held[d] && !before {
				total.takeovers++
			}
		}
	}
	return total
}

func (c *cluster) acceptsClient() bool {
	client := &connection{world: c.world, key: memsync.Key{
		Protocol: spec.TCP, Client: netip.AddrPortFrom(model.HostAddress(1), 50000), Virtual: netip.AddrPortFrom(clusterVIP, 80),
	}}
	defer client.Close()

	_, err := client.send(syn)
	return err == nil
}

// injectFor ends a fault after some time, and does not wait for that.
func (c *cluster) injectFor(d *director, fault edit.FaultKind, lasts time.Duration) {
	c.inject(d, fault)
	time.AfterFunc(lasts, func() { _ = d.SetFault(fault, false) }) // it never fails
}

func seconds(n float64) time.Duration { return time.Duration(n * float64(time.Second)) }
