package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"path/filepath"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	preferredPriority = 150
	otherPriority     = 100
)

// virtual returns the address of a virtual router.
func virtual(vrid int) netip.Prefix {
	return netip.PrefixFrom(netip.AddrFrom4([4]byte{198, 18, 1, byte(vrid)}), 16)
}

// program is a VRRP implementation on one director. It begins with its instances each time it is started.
type program interface {
	start(ctx context.Context) error
	stop() error
	// group is the process group that it runs in.
	group() int
}

// pair is two directors with the same program, and a client that watches them.
type pair struct {
	*fixture.Pair
	name             string  // of the program
	preferred, other program // on D1 and D2
	wire             *wire
	announcements    *announcementCounter
	proxyHosts       []proxyHost // of a protected VIP
}

// virtualRouters are those of both directors, numbered from 1 on.
type virtualRouters struct {
	count    int
	interval time.Duration
	// addresses is the number of addresses of each, excluded ones included; 0 means 1. Only agents use this and
	// virtualMAC.
	addresses  int
	virtualMAC bool
	// protection does not apply to FRR, which tracks nothing.
	protection protection
}

// String describes the workload in reports.
func (v virtualRouters) String() string {
	if v.count == 1 {
		return fmt.Sprintf("1 VRRP instance at %s", v.interval)
	}
	return fmt.Sprintf("%d VRRP instances at %s", v.count, v.interval)
}

// newPair makes the network with a client that watches adverts. The caller adds the programs.
func newPair(ctx context.Context, name, binary, dir string) (_ *pair, err error) {
	p := &pair{name: name}
	if p.Pair, err = bench.NewPair(ctx, binary, dir); err != nil {
		return nil, err
	}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.close())
		}
	}()
	if p.wire, err = watch(p.Client); err != nil {
		return p, err
	}
	p.announcements, err = countAnnouncements(p.Client)
	return p, err
}

// startTogether starts both programs at the same time, as after a power failure.
func (p *pair) startTogether(ctx context.Context) error {
	both, ctx := errgroup.WithContext(ctx)
	both.Go(func() error { return p.preferred.start(ctx) })
	both.Go(func() error { return p.other.start(ctx) })
	return both.Wait()
}

func (p *pair) close() error {
	var errs []error
	for _, h := range p.proxyHosts {
		errs = append(errs, h.Close())
	}
	if p.wire != nil {
		errs = append(errs, p.wire.close())
	}
	if p.announcements != nil {
		errs = append(errs, p.announcements.close())
	}
	return errors.Join(append(errs, p.Close())...)
}

// newAgentPair returns a pair with lvs-agent on both directors.
func newAgentPair(ctx context.Context, binary, dir string, v virtualRouters) (*pair, error) {
	p, err := newPair(ctx, bench.Agent, binary, dir)
	if err != nil {
		return nil, err
	}
	file := bench.TrackedFile(p.Pair)
	p.preferred = &agent{Director: p.D1, daemon: process{p.D1}, partner: p.D2, trackedFile: file, routers: v, priority: preferredPriority}
	p.other = &agent{Director: p.D2, daemon: process{p.D2}, partner: p.D1, trackedFile: file, routers: v, priority: otherPriority}
	return p, nil
}

type agent struct {
	*director.Director
	daemon      program
	partner     *director.Director
	trackedFile string
	routers     virtualRouters
	priority    int
	puts        []time.Duration // how long each PUT of an instance took; a restarted agent has them on disk
}

func (a *agent) start(ctx context.Context) error {
	if err := a.daemon.start(ctx); err != nil || len(a.puts) > 0 {
		return err
	}

	if err := bench.IntroducePartner(ctx, a.Director, a.partner); err != nil {
		return err
	}

	if err := a.putChecks(ctx); err != nil {
		return err
	}

	for vrid := 1; vrid <= a.routers.count; vrid++ {
		began := time.Now()
		if err := a.put(ctx, vrid); err != nil {
			return err
		}
		a.puts = append(a.puts, time.Since(began))
	}
	return nil
}

// failover starts (POST) or cancels (DELETE) a manual failover.
func (a *agent) failover(ctx context.Context, method string) error {
	return a.call(ctx, method, "/v1/vrrp-instances/v1/failover", "")
}

func (a *agent) call(ctx context.Context, method, path, body string) error {
	status, reply, err := a.Call(ctx, method, path, body)
	if err == nil && status >= http.StatusMultipleChoices {
		err = fmt.Errorf("%s %s: the agent answered %d %s", method, path, status, reply)
	}
	return err
}

func (a *agent) stop() error { return a.daemon.stop() }
func (a *agent) group() int  { return a.daemon.group() }

// process is an agent that runs without systemd.
type process struct{ *director.Director }

func (p process) start(ctx context.Context) error { return p.Start(ctx) }
func (p process) stop() error                     { return p.Stop() }
func (p process) group() int                      { return p.PID() }

// newKeepalivedPair returns a pair with the installed keepalived on both directors.
func newKeepalivedPair(ctx context.Context, dir string, v virtualRouters) (*pair, error) {
	p, err := newPair(ctx, "keepalived", "", dir)
	if err != nil {
		return nil, err
	}
	file := bench.TrackedFile(p.Pair)
	p.preferred = &keepalived{host: p.D1.Host, trackedFile: file, routers: v, priority: preferredPriority}
	p.other = &keepalived{host: p.D2.Host, trackedFile: file, routers: v, priority: otherPriority}
	return p, nil
}

type keepalived struct {
	host        *lab.Host
	trackedFile string
	routers     virtualRouters
	priority    int
	running     *lab.Keepalived
}

func (k *keepalived) start(ctx context.Context) (err error) {
	k.running, err = k.host.StartSilentKeepalived(context.WithoutCancel(ctx), nil, k.config(), "--vrrp")
	return err
}

func (k *keepalived) config() string {
	config := &strings.Builder{}
	fmt.Fprintf(config, "global_defs {\n\tvrrp_version 3\n\tscript_user root\n}\n")

	checks, tracking := k.checks()
	config.WriteString(checks)

	for vrid := 1; vrid <= k.routers.count; vrid++ {
		fmt.Fprintf(config, "vrrp_instance v%d {\n\tstate BACKUP\n\tinterface eth0\n\tvirtual_router_id "+
			"%d\n\tpriority %d\n\tadvert_int %g\n\tvirtual_ipaddress {\n\t\t%s\n\t}\n%s}\n",
			vrid, vrid, k.priority, k.routers.interval.Seconds(), virtual(vrid), tracking)
	}
	return config.String()
}

func (k *keepalived) stop() error { return k.running.Stop() }
func (k *keepalived) group() int  { return k.running.PID() }

// comparePairs calls compare with a pair of agents and a pair of keepalived, and removes both afterwards.
func comparePairs(ctx context.Context, s settings, dir string, v virtualRouters,
	compare func(ours, theirs *pair) error,
) (err error) {
	ours, err := newAgentPair(ctx, s.agent, filepath.Clean(dir), v)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, ours.close()) }()
	theirs, err := newKeepalivedPair(ctx, dir, v)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, theirs.close()) }()
	return compare(ours, theirs)
}
