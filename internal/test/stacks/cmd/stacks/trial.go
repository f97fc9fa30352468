package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const (
	// warmUp outlasts the comparisons that follow an election, which a cluster in production would not have to help it.
	warmUp = 11 * time.Second
	// splitBrainWarmUp also outlasts d1's repeated gratuitous ARP, which would take the client back from a second holder.
	splitBrainWarmUp = 34 * time.Second

	advertInterval = time.Second
)

// trial is one fault on a new site. result is valid unless failure is set.
type trial struct {
	stack     stacks.Stack
	fault     stacks.Fault
	usesAgent bool
	round     int
	// phase is the time from an advert to the fault.
	phase time.Duration

	// awaitBatch returns when all concurrent trials are deployed.
	awaitBatch func()

	result  stacks.Result
	failure error
}

func (t *trial) program() string {
	if t.usesAgent {
		return "lvs-agent"
	}
	return t.stack.Peer.Name
}

func (t *trial) scenario() string { return t.stack.Name + "/" + t.fault.Name }
func (t *trial) name() string     { return t.scenario() + "/" + t.program() }

func (t *trial) run(ctx context.Context, programs stacks.Programs, logs string) error {
	site, err := stacks.NewSite(ctx, programs, t.stack.Directors, t.stack.Runtime)
	if err != nil {
		return err
	}
	site.UsesAgent = t.usesAgent

	err = t.measure(ctx, site)

	file := fmt.Sprintf("%s-%d.log", strings.NewReplacer("/", "-", " ", "-").Replace(t.name()), t.round)
	log := t.result.Status.Text + site.Logs(ctx)
	return errors.Join(err, os.WriteFile(filepath.Join(logs, file), []byte(log), 0o644), site.Close())
}

func (t *trial) measure(ctx context.Context, site *stacks.Site) (err error) {
	if err := t.stack.Deploy(ctx, site); err != nil {
		return err
	}
	t.awaitBatch()

	delay := warmUp
	if t.fault.SplitsBrain {
		delay = splitBrainWarmUp
	}
	if err := lab.Sleep(ctx, delay); err != nil {
		return err
	}

	fault := t.fault
	fault.Inject = t.injectInPhase
	t.result, err = t.stack.Try(ctx, site, fault)
	return err
}

// injectInPhase strikes both programs at the same point between two adverts. A backup's timer runs from the last advert, so
// chance would otherwise decide up to a second of the gap.
func (t *trial) injectInPhase(ctx context.Context, site *stacks.Site) error {
	if t.stack.Peer.SendsAdverts {
		if err := site.Router.AwaitAdvert(10 * advertInterval); err != nil {
			return err
		}
	}

	if err := lab.Sleep(ctx, t.phase); err != nil {
		return err
	}
	return t.fault.Inject(ctx, site)
}

// phaseOf spreads the rounds, which count from 1, evenly over the time between two adverts.
func phaseOf(round, rounds int) time.Duration {
	return advertInterval * time.Duration(2*round-1) / time.Duration(2*rounds)
}

// verdict returns what fails the run. A peer's wrong outcome is only a result.
func (t *trial) verdict() error {
	err := t.failure
	if t.usesAgent {
		err = errors.Join(err, t.result.WrongServer, t.result.WrongStatus, t.result.WrongCost)
	}

	if err != nil {
		return fmt.Errorf("%s: %w", t.name(), err)
	}
	return nil
}

const tableHeader = "\n| stack | fault | program | gap | lost writes | surviving downloads | served by | status |\n|---|---|---|---|---|---|---|---|"

func (t *trial) row() string {
	r := t.result

	gap := fmt.Sprintf("%.2f s", r.Gap.Seconds())
	switch {
	case t.failure != nil:
		gap = "FAILED"
	case !r.Served:
		gap = "to the end"
	}

	var lost string
	if r.Counted {
		lost = strconv.Itoa(r.Lost)
	}

	var downloads string
	if r.Downloads > 0 {
		downloads = fmt.Sprintf("%d of %d", r.Surviving, r.Downloads)
	}

	status := r.Status.Headline()
	if r.WrongStatus != nil {
		status = "WRONG: " + status
	}

	cells := []string{t.stack.Name, t.fault.Name, t.program(), gap, lost, downloads, strings.Join(r.Servers, " "), status}
	return "| " + strings.Join(cells, " | ") + " |"
}
