// Command bench-compare detects performance regressions. It builds the agent from another revision, runs the same
// workload on both agents alternately, and prints the ratios. It exits with status 1 if a result is worse by more than
// the noise.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func main() { bench.Main("bench-compare", run) }

// work is what both agents do: the quick parts of other commands, in sizes that take seconds.
func work() [][]string {
	return [][]string{
		{"bench-growth", "-parts", "services,servers,instances"},
		{"bench-api", "-duration", "3s"},
		{"bench-vrrp", "-parts", "cpu", "-peers=false", "-cpu", "4s", "-instances", "100"},
		{"bench-ipvs", "-parts", "start", "-runs", "1", "-services", "100"},
	}
}

// noise is how much a figure may differ for no reason.
const noise = 0.05

func run(ctx context.Context) (status int, err error) {
	revision := flag.String("with", "", "the revision to compare with, as git knows it")
	rounds := flag.Int("rounds", 5, "how often each agent does the same work")
	flag.Parse()
	if *revision == "" || *rounds < 2 {
		return 0, errors.New("say with what to compare: make bench-compare REV=origin/main; -rounds is 2 or more")
	}
	dir, err := os.MkdirTemp("", "lvs-bench-compare-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	if err := buildAgents(ctx, dir, *revision); err != nil {
		return 0, err
	}
	before, after := make([]map[string]bench.Report, *rounds), make([]map[string]bench.Report, *rounds)
	for i := range *rounds {
		fmt.Fprintf(os.Stderr, "round %d of %d\n", i+1, *rounds)
		if before[i], err = measure(ctx, dir, "before", i); err != nil {
			return 0, err
		}
		if after[i], err = measure(ctx, dir, "after", i); err != nil {
			return 0, err
		}
	}
	return report(*revision, before, after)
}

// buildAgents builds the agents of the revision and of the working tree, each also without a kernel's IPVS.
func buildAgents(ctx context.Context, dir, revision string) (err error) {
	tree := filepath.Join(dir, "tree")
	if err := command(ctx, ".", "git", "worktree", "add", "--quiet", "--detach", tree, revision); err != nil {
		return err
	}
	defer func() {
		err = errors.Join(err, command(context.WithoutCancel(ctx), ".", "git", "worktree", "remove", "--force", tree))
	}()
	for name, source := range map[string]string{"before": tree, "after": "."} {
		for suffix, tags := range map[string]string{"": "grpcnotrace", "-memoryipvs": "grpcnotrace,memoryipvs"} {
			if err := command(ctx, source, "go", "build", "-tags", tags, "-o", filepath.Join(dir, name+suffix), "./agent/cmd/lvs-agent"); err != nil {
				return err
			}
		}
	}
	return nil
}

func command(ctx context.Context, dir string, argv ...string) error {
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Dir = dir
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w\n%s", strings.Join(argv, " "), err, output)
	}
	return nil
}

// measure runs the whole workload once on an agent.
func measure(ctx context.Context, dir, agent string, round int) (map[string]bench.Report, error) {
	reports := filepath.Join(dir, fmt.Sprintf("%s-%d", agent, round))
	for _, argv := range work() {
		argv = append([]string{filepath.Join("bin", argv[0]), "-agent", filepath.Join(dir, agent), "-reports", reports}, argv[1:]...)
		err := command(ctx, ".", argv...)
		var exit *exec.ExitError
		if errors.As(err, &exit) && exit.ExitCode() == bench.StatusMissed {
			err = nil // both may miss a bound in these sizes
		}
		if err != nil {
			return nil, fmt.Errorf("the agent %s: %w", agent, err)
		}
	}
	return bench.ReadReports(reports)
}

// report prints how many times as much as before everything takes.
func report(revision string, before, after []map[string]bench.Report) (status int, err error) {
	t := tabwriter.NewWriter(os.Stdout, 0, 0, 2, ' ', 0)
	fmt.Fprintf(t, "\t%s\tnow\tratio\t\n", revision)
	parts := make([]string, 0, len(after[0]))
	for part := range after[0] {
		parts = append(parts, part)
	}
	slices.Sort(parts)
	for _, part := range parts {
		fmt.Fprintf(t, "%s\t\t\t\t\n", part)
		for i, l := range after[0][part].Lines {
			if l.Unit == bench.Number || len(l.Of) == 0 {
				continue // a count is not a speed
			}
			c := compare(part, i, before, after)
			if c.worse(l.Unit) {
				status = bench.StatusMissed
			}
			fmt.Fprintf(t, "  %s\t%s\t%s\t%s\t%s\n", strings.TrimSpace(l.What), l.Unit.Format(c.before), l.Unit.Format(c.after), c, c.verdict(l.Unit))
		}
	}
	return status, t.Flush()
}

// comparison has the ratio of each round, in order, and the medians of both agents.
type comparison struct {
	ratios        []float64
	before, after float64
}

func compare(part string, line int, before, after []map[string]bench.Report) (c comparison) {
	var all [2][]float64
	for i := range after {
		was, is := before[i][part].Lines, after[i][part].Lines
		if line >= len(was) || line >= len(is) || len(was[line].Of) == 0 || len(is[line].Of) == 0 {
			continue
		}
		a, b := was[line].Of[0].Median(), is[line].Of[0].Median()
		all[0], all[1] = append(all[0], a), append(all[1], b)
		if a > 0 {
			c.ratios = append(c.ratios, b/a)
		}
	}
	slices.Sort(c.ratios)
	if len(all[0]) > 0 {
		c.before, c.after = bench.Ours(all[0]...).Median(), bench.Ours(all[1]...).Median()
	}
	return c
}

// String returns the median ratio with its spread.
func (c comparison) String() string {
	if len(c.ratios) == 0 {
		return ""
	}
	return fmt.Sprintf("%.2f (%.2f to %.2f)", bench.Ours(c.ratios...).Median(), c.ratios[0], c.ratios[len(c.ratios)-1])
}

// worse reports whether every round was worse, and by more than noise.
func (c comparison) worse(u bench.Unit) bool {
	return len(c.ratios) > 1 && (u.MoreIsBetter() && c.less() || !u.MoreIsBetter() && c.more())
}

func (c comparison) more() bool {
	return c.ratios[0] > 1 && bench.Ours(c.ratios...).Median() > 1+noise
}

func (c comparison) less() bool {
	return c.ratios[len(c.ratios)-1] < 1 && bench.Ours(c.ratios...).Median() < 1-noise
}

func (c comparison) verdict(u bench.Unit) string {
	switch {
	case c.worse(u):
		return "WORSE"
	case len(c.ratios) > 1 && (c.more() || c.less()):
		return "better"
	}
	return ""
}
