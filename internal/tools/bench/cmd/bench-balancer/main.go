// Command bench-balancer measures what the clients of an IPVS service see when a backend or a director fails. It compares
// the agent's defaults with a tuned keepalived, each on two VMs with systemd. rows.go lists the failures. The command
// exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

func main() { bench.Main("bench-balancer", run) }

func run(ctx context.Context) (status int, err error) {
	ours := agent{Agent: vms.AgentFlags()}
	flag.StringVar(&ours.terraform, "terraform", "terraform", "the program of Terraform or OpenTofu")
	flag.StringVar(&ours.bin, "bin", "bin", "the directory with the provider")
	list := flag.String("rows", strings.Join(rowNames(), ","), "the failures to measure")
	parts := bench.PartsFlag("balancer", partNames, partNames)
	flag.Parse()

	wanted, partsErr := parts.Wanted()
	names, rowsErr := bench.ParseParts(*list, rowNames())
	if err := errors.Join(partsErr, rowsErr); err != nil {
		return 0, err
	}
	selected := slices.DeleteFunc(slices.Clone(rows), func(w row) bool { return !slices.Contains(names, w.name) })

	if ours.bin, err = filepath.Abs(ours.bin); err != nil {
		return 0, err
	}
	if err := ours.Prepare(ctx); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, ours.Close()) }()
	if err := lab.GoFirst(); err != nil {
		return 0, err
	}

	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		programs := [2]program{ours, keepalived{}}
		if part != mainPart {
			return measure(ctx, programs, setups[part], slices.DeleteFunc(slices.Clone(selected), func(w row) bool { return !w.inAllSetups }), r)
		}
		return errors.Join(measure(ctx, programs, setups[part], selected, r), reportLines(r))
	})
}

// measure runs each row on the sites of both programs concurrently, so that load on the host affects both alike.
func measure(ctx context.Context, programs [2]program, how setup, selected []row, r *bench.Report) (err error) {
	var sites [2]*site
	defer func() {
		for _, s := range sites {
			if s != nil {
				err = errors.Join(err, s.close())
			}
		}
	}()
	if err := forBoth(ctx, programs, func(ctx context.Context, i int) (err error) {
		sites[i], err = newSite(ctx, programs[i], how)
		return err
	}); err != nil {
		return err
	}

	for _, w := range selected {
		var outcomes [2]outcome
		if err := forBoth(ctx, programs, func(ctx context.Context, i int) (err error) {
			outcomes[i], err = sites[i].try(ctx, w)
			return err
		}); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		for i, o := range outcomes {
			fmt.Fprintf(os.Stderr, "%s with %s: %s\n", w.name, programs[i], o)
		}
		w.scenario = how.label + w.scenario
		report(r, w, outcomes[0], outcomes[1])
	}
	return nil
}

// forBoth calls do concurrently with the index of each program.
func forBoth(ctx context.Context, programs [2]program, do func(ctx context.Context, i int) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for i, p := range programs {
		group.Go(func() error {
			if err := do(ctx, i); err != nil {
				return fmt.Errorf("%s: %w", p, err)
			}
			return nil
		})
	}
	return group.Wait()
}
