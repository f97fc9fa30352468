package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func statusCommand() *cobra.Command {
	var to connection
	var asJSON, check, watching, whole bool
	var wait time.Duration
	var instances []string
	cmd := &cobra.Command{
		Use:   "status [ENDPOINT...]",
		Short: "Show a director's VRRP instances, services, real servers, checks and drift",
		Long: "Show a director's VRRP instances, services, real servers, checks and drift. The first line summarizes its health.\n" +
			"If there is a problem, the next two give its cause, and the command to run next.\n" +
			"With several endpoints, the directors are shown side by side.\n\n" + tokenHelp,
		RunE: func(cmd *cobra.Command, endpoints []string) error {
			cmd.SetContext(client.OmitTraffic(cmd.Context(), !asJSON)) // the tables do not show it
			report := func(on view.Screen) (assessment, error) { return reportOne(cmd.Context(), on, to, asJSON) }

			switch {
			case wait < 0:
				return fmt.Errorf("--wait %s is negative: use a duration such as 30s", wait)
			case whole && len(endpoints) > 1:
				return errors.New("--cluster queries one director for the whole cluster: specify at most one endpoint")
			case len(endpoints) == 1:
				to.endpoint = endpoints[0]
			}
			if whole || len(endpoints) > 1 || len(instances) > 0 {
				report = func(on view.Screen) (assessment, error) {
					return reportCluster(cmd.Context(), on, to, endpoints, instances, asJSON)
				}
			}

			if watching {
				return view.Watch(cmd.Context(), cmd.OutOrStdout(), func(on view.Screen) error {
					on.Sudo = usesSudo()
					_, err := report(on)
					return err
				})
			}

			on := view.ScreenOf(cmd.OutOrStdout())
			on.Sudo = usesSudo()
			found, err := reportWhenSettled(cmd.Context(), on, wait, report)
			if err == nil && found.hasProblem && check {
				return exitUnhealthy
			}
			return asStatus(err, to.file)
		},
	}

	to.flags(cmd)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON in the format of GET /v1/status, one line per director if there are several")
	cmd.Flags().BoolVar(&check, "check", false, "exit with status 1 if there is a problem")
	cmd.Flags().BoolVar(&watching, "watch", false, "refresh every second until interrupted")
	cmd.Flags().BoolVar(&whole, "cluster", false, "show all known directors side by side")
	cmd.Flags().StringSliceVar(&instances, "instance", nil, "show the cluster with the checks and moves of the VRRP instance `NAME`; can be repeated")
	cmd.Flags().DurationVar(&wait, "wait", 0, "wait up to this long until there is no problem, and no VIP is about to move")

	cmd.MarkFlagsMutuallyExclusive("instance", "json")
	cmd.MarkFlagsMutuallyExclusive("watch", "wait")
	cmd.MarkFlagsMutuallyExclusive("watch", "json")
	cmd.MarkFlagsMutuallyExclusive("watch", "check")
	return cmd
}

// waitInterval is the time between two queries of status --wait.
const waitInterval = 500 * time.Millisecond

// assessment is what a report has found.
type assessment struct {
	hasProblem bool
	// expectsMove is no problem. Any director may win a first election, and the preferred one then preempts it.
	expectsMove bool
}

// reportWhenSettled repeats a report until there is nothing to wait for or the time is up, and prints only the last one.
func reportWhenSettled(ctx context.Context, on view.Screen, wait time.Duration, report func(view.Screen) (assessment, error)) (assessment, error) {
	out, deadline := on.Writer, time.Now().Add(wait)
	for {
		var text bytes.Buffer
		on.Writer = &text
		found, err := report(on)

		left := time.Until(deadline)
		isSettled := err == nil && !found.hasProblem && !found.expectsMove
		if isSettled || left <= 0 || !goroutine.Sleep(ctx, min(left, waitInterval)) {
			_, errWrite := text.WriteTo(out)
			return found, cmp.Or(err, errWrite)
		}
	}
}

// reportOne prints and assesses the status of a director.
func reportOne(ctx context.Context, on view.Screen, to connection, asJSON bool) (assessment, error) {
	director, err := to.open()
	if err != nil {
		return assessment{}, err
	}
	status, err := director.Status(ctx)
	if err != nil {
		return assessment{}, err
	}

	// The text names the holders, and an empty director is a problem only if its partners are empty too.
	needsPartners := !asJSON || status.IsEmpty()
	verdict, judged, err := readVerdict(ctx, director, needsPartners)

	// A degraded agent may have no verdict, and its status is still worth printing.
	if err != nil && status.Degraded == "" {
		return assessment{}, err
	}

	// An election may have ended between the two requests, and the tables must agree with the verdict.
	var partners []spec.ClusterDirector
	if len(judged) > 0 {
		status, partners = cmp.Or(judged[0].Status, status), judged[1:]
	}

	directors := append([]spec.ClusterDirector{{Name: status.Name, Status: status}}, partners...)
	problems := overview.ProblemsOf(spec.Cluster{Directors: directors, Serving: verdict}).SeenFrom(status.Name)
	found := assessment{hasProblem: !problems.IsWell(), expectsMove: rules.ExpectsMove(verdict)}
	if asJSON {
		return found, view.PrintJSONLines(on, []*spec.Status{status})
	}
	view.PrintStatus(on, *status, verdict, time.Now(), partners...)
	return found, nil
}

// readVerdict returns a director's verdict on the cluster, and if needed the directors that were judged, of which the queried
// one is the first.
func readVerdict(ctx context.Context, director *client.Client, needsPartners bool) (_ *spec.Serving, judged []spec.ClusterDirector, _ error) {
	if needsPartners {
		if cluster, err := director.Cluster(ctx); err == nil && cluster.Serving != nil {
			return cluster.Serving, cluster.Directors, nil
		}
	}

	verdict, err := director.Serving(ctx)
	return verdict, nil, err
}

// reportCluster prints several directors side by side, and assesses them.
func reportCluster(ctx context.Context, on view.Screen, to connection, endpoints, instances []string, asJSON bool) (assessment, error) {
	cluster, err := readCluster(ctx, to, endpoints)
	if err != nil {
		return assessment{}, err
	}

	known := spec.NamesIn(*cluster, func(s *spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances })
	for _, name := range instances {
		if !slices.Contains(known, name) {
			return assessment{}, fmt.Errorf("no reachable director has the VRRP instance %q: lvs-agent status --cluster lists them", name)
		}
	}

	if asJSON {
		err = view.PrintClusterJSON(on, *cluster)
	} else {
		view.PrintCluster(on, *cluster, instances...)
	}
	return assessment{hasProblem: !overview.ProblemsOf(*cluster).IsWell(), expectsMove: rules.ExpectsMove(cluster.Serving)}, err
}

// readCluster reads each of several endpoints, or else has one director read its partners. It fails if none responds.
func readCluster(ctx context.Context, c connection, endpoints []string) (*spec.Cluster, error) {
	if len(endpoints) <= 1 {
		director, err := c.open()
		if err != nil {
			return nil, err
		}
		return director.Cluster(ctx)
	}

	var directors []*client.Client
	for _, endpoint := range endpoints {
		c.endpoint = endpoint
		director, err := c.open()
		if err != nil {
			return nil, err
		}
		directors = append(directors, director)
	}
	return peers.ReadCluster(ctx, directors)
}
