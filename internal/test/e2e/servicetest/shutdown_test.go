package servicetest

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/proxy"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The hosts are containers, because a VM is too slow for this many connections. With -v, each case logs its measurements.
func TestShutdownAndRestart(t *testing.T) {
	testmark.Long(t)
	t.Parallel()

	for _, stack := range []stacks.Stack{proxy.HAProxy(), proxy.Nginx()} {
		for _, c := range shutdownCases {
			t.Run(stack.Name+"/"+c.name, func(t *testing.T) {
				if c.inCI != stack.Name {
					testmark.Full(t, "TestShutdownAndRestart")
				}
				t.Parallel()
				c.try(t, c.deploy(t, stack))
			})
		}
	}
}

// packagedProxies is a pair with the agent's package.
type packagedProxies struct {
	*stacks.Site
	unit       string
	vips       []string
	bootsAgain bool
}

const raiseConnectionLimits = `sed -i 's/maxconn .*/maxconn 1500/' /etc/haproxy/haproxy.cfg
	sed -i 's/worker_connections .*/worker_connections 1500;/; 1i worker_rlimit_nofile 2000;' /etc/nginx/nginx.conf
	systemctl restart $proxy
`

func (c shutdownCase) deploy(t *testing.T, stack stacks.Stack) packagedProxies {
	ctx := t.Context()
	p := packagedProxies{Site: stacks.MustSite(t, 2), unit: stack.Name + ".service", vips: []string{stacks.VIP}}
	deb, err := builtPackage()
	must(t, err)
	p.Package, p.bootsAgain = deb, c.bootsAgain

	setup := raiseConnectionLimits + c.setup
	must(t, stack.Start(ctx, p.Site), p.StartAgents(ctx), p.run(ctx, scripts{"d1": setup, "d2": setup}))

	configuration := strings.Replace(stack.Configuration, "recommended", c.inputs+"\nrecommended", 1)
	if strings.Contains(c.setup, renameProxy) {
		configuration = strings.Replace(configuration, p.unit, "other.service", 1)
	}
	if c.twoVIPs {
		p.vips = append(p.vips, "192.0.2.101")
		second := strings.NewReplacer(`"proxy" {`, "\"second\" {\nname = \"second\"", "= 51", "= 52", p.vips[0], p.vips[1])
		configuration += second.Replace(configuration)
	}

	_, err = p.Apply(ctx, configuration)
	must(t, err)
	must(t, p.AwaitAllIsWell(ctx), stack.AwaitServer(ctx, p.Site, "d1"))
	return p
}

// run returns when each script has finished, or its host is off.
func (p packagedProxies) run(ctx context.Context, all scripts) error {
	return p.OnDirectors(func(n *stacks.Node) error {
		script := "proxy=" + p.unit + "\n" + all[n.Name]
		if !strings.HasSuffix(script, "reboot") && !strings.HasSuffix(script, "poweroff") {
			return n.Run(ctx, script)
		}

		if err := n.ShutDown(ctx, script); err != nil {
			return err
		}
		if err := n.PowerOff(); err != nil || !p.bootsAgain {
			return err
		}
		return n.PowerOn(ctx)
	})
}

func (c shutdownCase) try(t *testing.T, p packagedProxies) {
	ctx := t.Context()
	clients := startProxyClients(t, p.Client, p.vips)
	must(t, p.run(ctx, c.before))

	began := time.Now()
	if !c.endless {
		time.AfterFunc(clientsStay, clients.closeKept)
	}
	must(t, p.run(ctx, c.command))
	took := time.Since(began)

	time.Sleep(max(clientsStay-took, time.Second))
	clients.stop()
	t.Logf("took %.1f s; %s", took.Seconds(), clients)

	if took < c.takes.least || took > c.takes.most {
		t.Errorf("want it to take %s to %s", c.takes.least, c.takes.most)
	}
	c.outcome.check(t, clients)

	// Only a running host shows its journal.
	for _, n := range p.Directors {
		if n.IsOff() {
			must(t, n.PowerOn(ctx))
		}
	}
	printed, err := p.Directors[0].Output(ctx, "journalctl --output=short-precise --unit=lvs-agent-shutdown")
	t.Log(printed)
	if err != nil || !strings.Contains(printed, c.prints) {
		t.Errorf("the unit has not printed %q: %v", c.prints, err)
	}
}

func (c *proxyClients) String() string {
	return fmt.Sprintf("%d of %d open connections broke, %d hung; %d of %d new ones failed",
		c.broken.Load(), keptConnections, c.hung.Load(), c.failed.Load(), c.opened.Load())
}

func (o clientOutcome) check(t *testing.T, c *proxyClients) {
	t.Helper()
	allMustBreak := o == allBreak || o == allAreClosed

	switch {
	case o == noneBreaks && c.broken.Load()+c.failed.Load() > 0:
		t.Error("want no connection to break")
	case o == newOnesWork && c.failed.Load() > 0:
		t.Error("want no new connection to fail")
	case o == openOnesWork && c.broken.Load() > 0:
		t.Error("want no open connection to break")
	case allMustBreak && c.broken.Load() < keptConnections:
		t.Error("want all open connections to break")
	case o == allAreClosed && c.hung.Load() > 0:
		t.Error("want no client to hang")
	}
}
