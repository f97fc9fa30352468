package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// drainRequestTimeout is longer than a change of the kernel's table takes.
const drainRequestTimeout = 30 * time.Second

func drainCommand() *cobra.Command {
	to := connection{timeout: drainRequestTimeout}
	var undo, everywhere bool
	cmd := &cobra.Command{
		Use:   "drain VIRTUAL_SERVER ADDRESS:PORT",
		Short: "Drain a real server for maintenance",
		Long: "Drain a real server for maintenance. The server has weight 0 and receives no new connections until you undo the\n" +
			"drain, even if the agent restarts. Established connections can finish; lvs-agent status shows how many remain.\n" +
			"A drain does not appear as a change in Terraform plans.\n\n" +
			"Without --cluster, only one director is affected, and the others still send traffic to the server.\n\n" + tokenHelp,
		Args: cobra.ExactArgs(2),
		RunE: func(cmd *cobra.Command, args []string) error {
			key, err := spec.ParseServerKey(args[0] + "/" + args[1])
			if err != nil {
				return err
			}

			isLocal := to.endpoint == ""
			director, err := to.open()
			if err != nil {
				return err
			}
			own, err := director.Snapshot(cmd.Context())
			if err != nil {
				return err
			}

			// agent.hcl describes only the local agent.
			var local *config.Config
			others := own.Partners
			if c, err := config.Load(to.file); err == nil && isLocal {
				local = &c
				others = peers.Known(&c, others)
			}

			d := drain{cmd: cmd, key: key, undo: undo}
			if !everywhere {
				return d.onOne(director, own, len(others) > 0)
			}

			directors := []*client.Client{director}
			for _, name := range slices.Sorted(maps.Keys(others)) {
				other, err := to.openWriter(local, name, others[name])
				if err != nil {
					return fmt.Errorf("nothing was changed: %w", err)
				}
				directors = append(directors, other)
			}
			return d.onAll(directors)
		},
	}

	to.flags(cmd)
	cmd.Flags().BoolVar(&undo, "undo", false, "return the server to service")
	cmd.Flags().BoolVar(&everywhere, "cluster", false,
		"apply to all known directors, using LVS_TOKEN or the credentials in the directory of agent.hcl")
	return cmd
}

// drain is one run of the command.
type drain struct {
	cmd  *cobra.Command
	key  spec.ServerKey
	undo bool
}

// apply changes one director, and describes the result.
func (d drain) apply(ctx context.Context, director *client.Client, s *spec.Snapshot) (string, error) {
	if d.undo {
		return d.key.String() + " takes connections again", director.EndDrain(ctx, d.key.String())
	}

	server, err := director.Drain(ctx, d.key.String())
	if err != nil {
		return "", err
	}
	service := s.VirtualServers[d.key.VirtualServer].Spec
	return fmt.Sprintf("%s gets no new connections%s; %d are left", d.key, service.StillComing(), server.Status.ConnectionsLeft), nil
}

func (d drain) onOne(director *client.Client, own *spec.Snapshot, hasPartners bool) error {
	result, err := d.apply(d.cmd.Context(), director, own)
	if err != nil {
		return err
	}

	if !d.undo {
		result += fmt.Sprintf("; to undo:\n    lvs-agent drain --undo %s %s", d.key.VirtualServer, d.key.Address)
	}
	fmt.Fprintln(d.cmd.OutOrStdout(), result)

	if hasPartners {
		fmt.Fprintf(d.cmd.ErrOrStderr(), "warning: this changed only %s: add --cluster to include the other directors\n", spec.Printable(own.Name))
	}
	d.warnOfLastServer(director)
	return nil
}

// onAll changes every director that has the server. One that is down does not stop it, but a rejected credential does.
func (d drain) onAll(directors []*client.Client) error {
	ctx := d.cmd.Context()
	snapshots := make([]*spec.Snapshot, len(directors))
	errs := make([]error, len(directors))

	var wg sync.WaitGroup
	for i, director := range directors {
		wg.Go(func() { snapshots[i], errs[i] = d.preflight(ctx, director) })
	}
	wg.Wait()

	for _, err := range errs {
		if client.IsStatus(err, http.StatusUnauthorized) || client.IsStatus(err, http.StatusForbidden) {
			return fmt.Errorf("nothing was changed: %w", err)
		}
	}

	var changed []*client.Client
	for i, s := range snapshots {
		if errs[i] != nil || !d.mayHaveServer(s) {
			continue
		}

		result, err := d.apply(ctx, directors[i], s)
		switch {
		case err == nil:
			changed = append(changed, directors[i])
			fmt.Fprintf(d.cmd.OutOrStdout(), "%s: %s\n", spec.Printable(s.Name), result)
		case client.IsStatus(err, http.StatusNotFound):
			// The snapshot does not show which servers a stage has.
		default:
			errs[i] = err
		}
	}
	d.warnOfLastServer(changed...)

	switch err := errors.Join(errs...); {
	case err != nil:
		return fmt.Errorf("%w\n%d of %d directors were changed: run the same command again when that is fixed", err, len(changed), len(directors))
	case changed == nil:
		return fmt.Errorf("no director has real server %s: lvs-agent status lists them", d.key)
	case len(directors) == 1:
		fmt.Fprintln(d.cmd.ErrOrStderr(), "warning: this director knows of no other directors: if there are any, list them in "+
			"partners.endpoints in agent.hcl")
	}
	return nil
}

// preflightTimeout keeps a dead director from delaying the others.
const preflightTimeout = 10 * time.Second

// preflight reads a director, and checks that the credential may write to the server there.
func (d drain) preflight(ctx context.Context, director *client.Client) (*spec.Snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, preflightTimeout)
	defer cancel()

	s, err := director.Snapshot(ctx)
	if err != nil {
		return nil, err
	}
	if d.mayHaveServer(s) {
		err = director.MayDrain(ctx, d.key.String())
	}
	return s, err
}

// mayHaveServer reports whether a director has the server, or a stage that may keep it in service.
func (d drain) mayHaveServer(s *spec.Snapshot) bool {
	service, _ := s.Service(d.key.VirtualServer)
	return service.RealServers[d.key.Address.String()].ETag != "" || !service.Status.StagedUntil.IsZero()
}

// warnOfLastServer warns if a drain has left the service without a healthy server.
func (d drain) warnOfLastServer(directors ...*client.Client) {
	var without []string
	for _, director := range directors {
		if s, err := director.Snapshot(d.cmd.Context()); err == nil && !d.undo && serving.CanServe(s, d.key.VirtualServer).Verdict == spec.VerdictNo {
			without = append(without, spec.Printable(s.Name))
		}
	}

	if without != nil {
		fmt.Fprintf(d.cmd.ErrOrStderr(), "warning: that was the last server: %s has no healthy primary server left on %s; to revert, "+
			"run the same command with --undo\n", d.key.VirtualServer, strings.Join(without, ", "))
	}
}
