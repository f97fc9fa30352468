// Command stacks injects each fault into each stack, with the agent and with its peer, and prints what the clients saw.
// It fails if a measurement fails, if the agent's final server, status or cost is wrong, or if the agent is clearly and
// repeatedly worse than its peer.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"regexp"
	"runtime"
	"slices"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

func main() {
	only := regexp.MustCompile("")
	flag.TextVar(only, "run", only, "run only the trials whose `STACK/FAULT/PROGRAM` matches this regular expression")
	count := flag.Int("count", 1, "how often to run each trial; those in which the agent is worse than its peer may run more often")
	jobs := flag.Int("jobs", 3*runtime.NumCPU(), "how many sites run at a time")
	logs := flag.String("logs", "bin/stack-logs", "`directory` for each trial's status and journals")
	prepare := flag.Bool("prepare", false, "only build the containers' image")
	flag.Parse()

	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	_, err := container.Image(ctx)
	if err == nil && !*prepare {
		err = run(ctx, selectTrials(only, *count), *jobs, *logs)
	}
	stop()

	if err != nil {
		fmt.Fprintln(os.Stderr, "stacks:", err)
		os.Exit(1)
	}
}

// selectTrials puts the agent next to its peer, so that both see the same load on the host.
func selectTrials(only *regexp.Regexp, count int) (trials []*trial) {
	for _, stack := range all {
		for _, fault := range stack.Faults {
			for i := range 2 * count {
				t := &trial{stack: stack, fault: fault, usesAgent: i%2 == 0, round: i/2 + 1}
				t.phase = phaseOf(t.round, count)
				applies := t.usesAgent || !fault.AgentOnly
				if applies && only.MatchString(t.name()) {
					trials = append(trials, t)
				}
			}
		}
	}
	return trials
}

func run(ctx context.Context, trials []*trial, jobs int, logs string) error {
	if len(trials) == 0 {
		return errors.New("-run matches no trial; try -run haproxy/crash")
	}
	programs, err := stacks.FindPrograms()
	if err := errors.Join(err, os.MkdirAll(logs, 0o755)); err != nil {
		return err
	}

	trials = runUntilDecided(trials, func(pending []*trial) {
		for batch := range slices.Chunk(pending, max(jobs, 1)) {
			runBatch(ctx, batch, programs, logs)
		}
	})

	fmt.Println(tableHeader)
	for _, t := range trials {
		fmt.Println(t.row())
	}
	return verdict(trials)
}

// verdict returns everything that fails the run.
func verdict(trials []*trial) (err error) {
	for _, t := range trials {
		err = errors.Join(err, t.verdict())
	}
	for _, c := range compare(trials) {
		err = errors.Join(err, c.verdict())
	}
	return err
}
