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
			report := func(on view.Screen) (wrong bool, err error) { return reportOne(cmd.Context(), on, to, asJSON) }

			switch {
			case wait < 0:
				return fmt.Errorf("--wait %s is negative: use a duration such as 30s", wait)
			case whole && len(endpoints) > 1:
				return errors.New("--cluster queries one director for the whole cluster: specify at most one endpoint")
			case len(endpoints) == 1:
				to.endpoint = endpoints[0]
			}
			if whole || len(endpoints) > 1 || len(instances) > 0 {
				report = func(on view.Screen) (bool, error) {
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
			wrong, err := reportWhenWell(cmd.Context(), on, wait, report)
			if err == nil && wrong && check {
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
	cmd.Flags().DurationVar(&wait, "wait", 0, "wait up to this long until there is no problem, for example during an election")

	cmd.MarkFlagsMutuallyExclusive("instance", "json")
	cmd.MarkFlagsMutuallyExclusive("watch", "wait")
	cmd.MarkFlagsMutuallyExclusive("watch", "json")
	cmd.MarkFlagsMutuallyExclusive("watch", "check")
	return cmd
}

// waitInterval is the time between two queries of status --wait.
const waitInterval = 500 * time.Millisecond

// reportWhenWell repeats a report until it has no problem or the time is up, and prints only the last one.
func reportWhenWell(ctx context.Context, on view.Screen, wait time.Duration, report func(view.Screen) (bool, error)) (wrong bool, err error) {
	out, deadline := on.Writer, time.Now().Add(wait)
	for {
		var text bytes.Buffer
		on.Writer = &text
		wrong, err = report(on)

		left := time.Until(deadline)
		final := err == nil && !wrong
		if final || left <= 0 || !goroutine.Sleep(ctx, min(left, waitInterval)) {
			_, errWrite := text.WriteTo(out)
			return wrong, cmp.Or(err, errWrite)
		}
	}
}

// reportOne prints the status of a director, and reports whether something is wrong with it.
func reportOne(ctx context.Context, on view.Screen, to connection, asJSON bool) (wrong bool, err error) {
	director, err := to.open()
	if err != nil {
		return false, err
	}
	status, err := director.Status(ctx)
	if err != nil {
		return false, err
	}

	// The text names the holders, and an empty director is a problem only if its partners are empty too.
	needsPartners := !asJSON || status.IsEmpty()
	verdict, judged, err := readVerdict(ctx, director, needsPartners)

	// A degraded agent may have no verdict, and its status is still worth printing.
	if err != nil && status.Degraded == "" {
		return false, err
	}

	// An election may have ended between the two requests, and the tables must agree with the verdict.
	var partners []spec.ClusterDirector
	if len(judged) > 0 {
		status, partners = cmp.Or(judged[0].Status, status), judged[1:]
	}

	directors := append([]spec.ClusterDirector{{Name: status.Name, Status: status}}, partners...)
	wrong = !overview.ProblemsOf(spec.Cluster{Directors: directors, Serving: verdict}).SeenFrom(status.Name).IsWell()
	if asJSON {
		return wrong, view.PrintJSONLines(on, []*spec.Status{status})
	}
	view.PrintStatus(on, *status, verdict, time.Now(), partners...)
	return wrong, nil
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

// reportCluster prints several directors side by side, and reports whether something is wrong.
func reportCluster(ctx context.Context, on view.Screen, to connection, endpoints, instances []string, asJSON bool) (wrong bool, err error) {
	cluster, err := readCluster(ctx, to, endpoints)
	if err != nil {
		return false, err
	}

	known := spec.NamesIn(*cluster, func(s *spec.Status) map[string]spec.VRRPInstanceStatus { return s.VRRPInstances })
	for _, name := range instances {
		if !slices.Contains(known, name) {
			return false, fmt.Errorf("no reachable director has the VRRP instance %q: lvs-agent status --cluster lists them", name)
		}
	}

	if asJSON {
		err = view.PrintClusterJSON(on, *cluster)
	} else {
		view.PrintCluster(on, *cluster, instances...)
	}
	return !overview.ProblemsOf(*cluster).IsWell(), err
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
