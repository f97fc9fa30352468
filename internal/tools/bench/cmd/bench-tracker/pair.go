package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const keepalived, vip = "keepalived", "198.18.1.1"

// setup has the paths of the agent, of this program, and of a temporary directory.
type setup struct{ agent, self, dir string }

// pair is two directors with the same VRRP program. D1 has the higher priority, and tracks its server by a weight.
type pair struct {
	*fixture.Pair
	setup
	program string
	// wrapper is the command that enters D1's network namespace, if that is not the one of its host.
	wrapper []string
	server  *exec.Cmd // on D1
}

func (s setup) newPair(ctx context.Context, program string) (_ *pair, err error) {
	p := &pair{setup: s, program: program}
	if p.Pair, err = bench.NewPair(ctx, s.agent, s.dir); err != nil {
		return nil, err
	}
	start := p.startAgents
	if program == keepalived {
		start = p.startKeepalived
	}
	if err = start(ctx); err == nil {
		_, err = p.startServer(ctx, p.D2, nil)
	}
	if err != nil {
		return nil, errors.Join(err, p.Close())
	}
	return p, nil
}

// processName differs between directors, because they share a process table.
func (p *pair) processName(d *director.Director) string { return p.program + "-" + d.Host.Name() }

func (p *pair) startServer(ctx context.Context, d *director.Director, wrapper []string) (*exec.Cmd, error) {
	link := filepath.Join(p.dir, p.processName(d))
	if err := os.Symlink(p.self, link); err != nil && !errors.Is(err, os.ErrExist) {
		return nil, err
	}
	server := d.Host.Command(context.WithoutCancel(ctx), slices.Concat(wrapper, []string{link, "-serve"})...)
	return server, server.Start()
}

func (p *pair) startAgents(ctx context.Context) error {
	for i, d := range p.Directors {
		if err := d.Start(ctx); err != nil {
			return err
		}
		if err := bench.IntroducePartner(ctx, d, p.Directors[1-i]); err != nil {
			return err
		}
		for _, put := range [][2]string{
			{"check-scripts/server", fmt.Sprintf(`{"process":%q}`, p.processName(d))},
			{"vrrp-instances/vip", fmt.Sprintf(`{"virtual_router_id":1,"interface":"eth0","priority":%d,`+
				`"virtual_addresses":["%s/16"],"track_scripts":{"server":{"weight":-60}},"recommended":true}`, 150-50*i, vip)},
		} {
			if status, body, err := d.Call(ctx, http.MethodPut, "/v1/"+put[0], put[1]); err != nil || status >= http.StatusMultipleChoices {
				return errors.Join(fmt.Errorf("put %s: status %d: %s", put[0], status, body), err)
			}
		}
	}
	return nil
}

// startKeepalived moves D1 to the initial network namespace of the guest. D2 cannot track a process, and need not.
func (p *pair) startKeepalived(ctx context.Context) error {
	const instance = "global_defs {\nvrrp_version 3\n}\nvrrp_instance vip {\ninterface %s\nvirtual_router_id 1\npriority %d\n" +
		"virtual_ipaddress {\n" + vip + "/16\n}\n%s}\n"
	p.wrapper = []string{"nsenter", "--net=/proc/1/ns/net"}
	move := fmt.Sprintf("ip link set eth0 netns 1 name lan && %s %s sh -c 'ip address add %s/16 dev lan && ip link set lan up'",
		p.wrapper[0], p.wrapper[1], bench.Address1())
	if _, err := p.D1.Host.Output(ctx, "sh", "-c", move); err != nil {
		return err
	}
	config := fmt.Sprintf("vrrp_track_process server {\nprocess %s\nweight -60\n}\n"+instance,
		p.processName(p.D1), "lan", 150, "track_process {\nserver\n}\n")
	_, err1 := p.D1.Host.StartSilentKeepalived(ctx, p.wrapper, config, "--vrrp")
	_, err2 := p.D2.Host.StartSilentKeepalived(ctx, nil, fmt.Sprintf(instance, "eth0", 100, ""), "--vrrp")
	return errors.Join(err1, err2)
}
