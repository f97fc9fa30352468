package main

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/demo"
)

// showOnKernel runs the demo in network namespaces of the running kernel, and removes them.
func showOnKernel(ctx context.Context, description string) (err error) {
	agent, err := filepath.Abs("bin/lvs-agent")
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "lvs-demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()

	pair, err := fixture.NewPair(ctx, fixture.Config{Binary: agent, Dir: dir, Readers: true}, demo.VIP.Addr())
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, pair.Close()) }()

	d1, d2 := node{pair.D1}, node{pair.D2}
	if err := errors.Join(d1.start(ctx), d2.start(ctx)); err != nil {
		return err
	}

	// A response that is only late is no loss, and a slow host gets fewer requests.
	probe := traffic.NewProbe(pair.Client, demo.Service, demo.RequestInterval)
	probe.Patience, probe.MaxInterval = 20*time.Second, 4*demo.RequestInterval

	site := demo.Site{
		Description: description, D1: d1, D2: d2, RestartBackup: d2.restart,
		Operator: pair.Client, Dir: pair.SharedDir, Variables: pair.TerraformVariables(),
		RunClient: probe.Run, Probe: probe,
	}
	if err := demo.Show(ctx, site, os.Stdout); err != nil {
		return err
	}
	return errors.Join(d1.Stop(), d2.Stop())
}

// node implements demo.Director.
type node struct{ *director.Director }

func (n node) start(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, lab.Patience)
	defer cancel()
	return n.Start(ctx)
}

func (n node) restart(ctx context.Context) error { return errors.Join(n.Kill(), n.start(ctx)) }
func (n node) Crash() error                      { return errors.Join(n.Kill(), n.Host.Cut()) }
func (n node) Boot(ctx context.Context) error    { return errors.Join(n.start(ctx), n.Host.Restore()) }

func (n node) Holds(vip netip.Addr) (bool, error) {
	addresses, err := n.Host.Addresses()
	return slices.ContainsFunc(addresses, func(p netip.Prefix) bool { return p.Addr() == vip }), err
}
