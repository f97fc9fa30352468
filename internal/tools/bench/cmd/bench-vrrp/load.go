package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"runtime"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// quiet is how long all virtual routers must be stable before an election counts as finished.
	quiet = 3 * time.Second
	// electionTimeout bounds the wait for the end of an election. With keepalived an election may never settle on a busy host.
	electionTimeout = time.Minute
)

// costPeriods is how many times the cost is measured, one period after another.
const costPeriods = 4

// measureCost compares what virtual routers cost while nothing happens: a few, more, and many. measureVIP covers a single one.
func measureCost(ctx context.Context, s settings, dir string, r *bench.Report) error {
	counts := []int{max(1, s.instances/25), max(1, s.instances/5), s.instances}
	if !s.peers {
		counts = []int{s.instances}
	}

	for _, count := range counts {
		if err := measureCostOf(ctx, s, dir, virtualRouters{count: count, interval: s.interval}, r); err != nil {
			return err
		}
	}
	return nil
}

// measureCostOf runs the pairs concurrently, so that other load on the host affects both programs.
func measureCostOf(ctx context.Context, s settings, dir string, v virtualRouters, r *bench.Report) error {
	return comparePairs(ctx, s, dir, v, func(ours, theirs *pair) error {
		pairs := s.measured(ours, theirs)
		costs := make([]steadyCost, len(pairs))

		all, ctx := errgroup.WithContext(ctx)
		for i, p := range pairs {
			all.Go(func() (err error) {
				costs[i], err = p.costOfRouters(ctx, v, s.cpu/costPeriods)
				return err
			})
		}
		if err := all.Wait(); err != nil {
			return err
		}

		addSteadyCosts(r, v, costs)
		if a, ok := ours.preferred.(*agent); ok && len(a.puts) >= 2*medianPuts {
			r.Add("  a PUT of one of the first of them", bench.Seconds, bench.Bound{}, bench.Ours(bench.In(a.puts[:medianPuts]...)...))
			r.Add("  a PUT of one of the last", bench.Seconds, bench.Bound{},
				bench.Ours(bench.In(a.puts[len(a.puts)-medianPuts:]...)...))
		}
		return nil
	})
}

// steadyCost is what a pair used while nothing happened. Each array has the active director first, with a value for each period.
type steadyCost struct {
	program                    string
	cpu, memory, files         [2][]float64
	transitions, announcements int
}

func (p *pair) costOfRouters(ctx context.Context, v virtualRouters, period time.Duration) (cost steadyCost, err error) {
	if err := p.startInTurn(ctx, v); err != nil {
		return cost, err
	}
	defer func() { err = errors.Join(err, p.preferred.stop(), p.other.stop()) }()

	if err := p.settle(ctx); err != nil {
		return cost, err
	}

	transitionsBefore := p.wire.transitionCount()
	for range costPeriods {
		before := [2]bench.Usage{bench.UsageOf(p.preferred.group()), bench.UsageOf(p.other.group())}
		if err := sleep(ctx, period); err != nil {
			return cost, err
		}

		for role, d := range []program{p.preferred, p.other} {
			used := bench.UsageOf(d.group())
			cost.cpu[role] = append(cost.cpu[role], (used.Time-before[role].Time).Seconds()/period.Seconds())
			cost.memory[role] = append(cost.memory[role], float64(used.Memory))
			cost.files[role] = append(cost.files[role], float64(used.Files))
		}
	}

	cost.program = p.name
	cost.transitions = p.wire.transitionCount() - transitionsBefore
	cost.announcements, err = p.announcements.take()
	return cost, err
}

func addSteadyCosts(r *bench.Report, v virtualRouters, costs []steadyCost) {
	each := func(values func(steadyCost) []float64) (all []bench.Values) {
		for _, c := range costs {
			all = append(all, bench.Peer(c.program, values(c)...))
		}
		return all
	}
	transitions := each(func(c steadyCost) []float64 { return []float64{float64(c.transitions)} })
	announcements := each(func(c steadyCost) []float64 { return []float64{float64(c.announcements)} })

	for role, name := range []string{"active", "backup"} {
		cpu := each(func(c steadyCost) []float64 { return c.cpu[role] })
		memory := each(func(c steadyCost) []float64 { return c.memory[role] })
		files := each(func(c steadyCost) []float64 { return c.files[role] })

		what := fmt.Sprintf("%s, %s", v, name)
		r.Add(what+": CPU", bench.Core, bench.Bound{Regression: bench.TimeRegression}, cpu...)
		r.Add(what+": memory", bench.Bytes, bench.Bound{Regression: bench.MemoryRegression}, memory...)
		r.Add("  file-backed memory", bench.Bytes, bench.Bound{}, files...)
		r.AddControl("  unwanted transitions", bench.Number, 1, transitions...)
		r.AddControl("  gratuitous ARP", bench.Number, 1, announcements...)
	}
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// medianPuts is how many requests a median is taken of.
const medianPuts = 25

// startInTurn starts the preferred program, and the other one when the first is active for all virtual routers, so that
// no election interferes.
func (p *pair) startInTurn(ctx context.Context, v virtualRouters) error {
	for _, d := range []program{p.preferred, p.other} {
		if err := d.start(ctx); err != nil {
			return err
		}
		if err := p.waitForElection(ctx, v); err != nil {
			return err
		}
	}
	return nil
}

// waitForElection waits until the preferred program has been active for all virtual routers for a while.
func (p *pair) waitForElection(ctx context.Context, v virtualRouters) error {
	ctx, cancel := context.WithTimeout(ctx, electionTimeout)
	defer cancel()
	return p.wire.waitForActive(ctx, v.count, bench.Address1(), quiet)
}

// measured returns the pairs that the -peers flag selects.
func (s settings) measured(ours, theirs *pair) []*pair {
	if s.peers {
		return []*pair{ours, theirs}
	}
	return []*pair{ours}
}

// measureUnderLoad counts transitions while all cores are busy, and compares the adverts with a thread that only sleeps.
func measureUnderLoad(ctx context.Context, s settings, dir string, v virtualRouters, r *bench.Report) error {
	if s.peers {
		if err := measureIdleControl(ctx, s, dir, v, r); err != nil {
			return err
		}
	}
	return comparePairs(ctx, s, dir, v, func(ours, theirs *pair) (err error) {
		end, err := loadAllCores(ctx)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, end()) }()
		var changes, silence, machine []bench.Values
		var late bench.Histogram
		for _, p := range s.measured(ours, theirs) {
			if err := p.startTogether(ctx); err != nil {
				return err
			}
			// The first election is over when ours is. The same time is given to keepalived's.
			if err := p.waitForElection(ctx, v); err != nil && p == ours {
				return err
			}
			before, err := p.lateness(ctx)
			if err != nil {
				return err
			}
			bare, first := bench.StartBareThread(v.interval), p.wire.transitionCount()
			p.wire.resetSilence()
			select {
			case <-time.After(s.load):
			case <-ctx.Done():
				err = context.Cause(ctx)
			}
			machine = append(machine, bench.Peer(p.name, (v.interval+bare.Stop()).Seconds()))
			if err != nil {
				return err
			}
			changes = append(changes, bench.Peer(p.name, float64(p.wire.transitionCount()-first)))
			silence = append(silence, bench.Peer(p.name, p.wire.longestSilence().Seconds()))
			if p == ours {
				after, err := p.lateness(ctx)
				if err != nil {
					return err
				}
				late = after.Since(before)
			}
			if err := errors.Join(p.preferred.stop(), p.other.stop()); err != nil {
				return err
			}
		}
		what := fmt.Sprintf("%s, busy CPUs for %s", v, s.load)
		r.Add(what+": unwanted transitions", bench.Number, bench.Bound{Below: 1}, changes...)
		r.Add("  longest advert gap", bench.Seconds, bench.Bound{}, silence...)
		r.Add("  longest gap of the reference thread", bench.Seconds, bench.Bound{}, machine...)
		r.AddP99("advert delay", bench.Bound{}, late)
		return nil
	})
}

// lateness returns how late the adverts of the preferred program have been so far. Only an agent measures it.
func (p *pair) lateness(ctx context.Context) (bench.Histogram, error) {
	a, ok := p.preferred.(*agent)
	if !ok {
		return bench.Histogram{}, nil
	}
	_, metrics, err := a.Call(ctx, http.MethodGet, "/metrics", "")
	if err != nil {
		return bench.Histogram{}, err
	}
	return bench.ReadHistogram(metrics, "lvs_vrrp_advert_lateness_seconds")
}

// loadAllCores keeps every core busy until stop. stop returns an error if the load generator exited early.
func loadAllCores(ctx context.Context) (stop func() error, err error) {
	cmd := exec.CommandContext(ctx, "stress-ng", "--quiet", "--cpu", strconv.Itoa(runtime.NumCPU()))
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
	started, ended := make(chan error), make(chan error, 1)
	go func() {
		// Pdeathsig fires when the parent thread exits (prctl(2)), so keep this thread alive.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := cmd.Start()
		started <- err
		if err == nil {
			ended <- cmd.Wait()
		}
	}()
	if err := <-started; err != nil {
		return nil, fmt.Errorf("load all cores: %w", err)
	}
	return func() error {
		select {
		case err := <-ended:
			return fmt.Errorf("the cores were not busy all the time: stress-ng ended: %w", err)
		default:
		}
		err := syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		var killed *exec.ExitError
		if end := <-ended; !errors.As(end, &killed) {
			err = errors.Join(err, end)
		}
		return err
	}, nil
}
