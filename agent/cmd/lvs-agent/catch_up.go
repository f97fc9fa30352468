package main

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/client/catchup"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func catchUpCommand() *cobra.Command {
	to := connection{timeout: drainRequestTimeout}
	var o catchUpOptions
	cmd := &cobra.Command{
		Use:   "catch-up",
		Short: "Delete objects that Terraform destroyed while this director was unreachable",
		Long: "Delete objects that Terraform destroyed while this director was unreachable, as recorded by the other directors.\n\n" +
			"The next terraform apply does the same, and also creates and updates objects. Prefer it if this director carries\n" +
			"traffic, because it adds new servers before it deletes old ones.\n\n" + tokenHelp,
		Args: cobra.NoArgs,
		RunE: to.run(func(cmd *cobra.Command, _ []string, director *client.Client) error {
			return catchUp(cmd.Context(), director, cmd.OutOrStdout(), o)
		}),
	}

	to.flags(cmd)
	cmd.Flags().BoolVar(&o.dryRun, "dry-run", false, "list the objects without deleting them")
	cmd.Flags().BoolVar(&o.force, "force", false, "also delete objects that differ from those that were destroyed")
	return cmd
}

type catchUpOptions struct{ dryRun, force bool }

func catchUp(ctx context.Context, director *client.Client, out io.Writer, o catchUpOptions) error {
	cluster, err := director.Cluster(ctx)
	if err != nil {
		return err
	}
	own, err := director.Snapshot(ctx)
	if err != nil {
		return err
	}

	var remembered []spec.MissedChange
	var errs []error
	for _, d := range cluster.Directors[1:] {
		if d.Status == nil {
			errs = append(errs, fmt.Errorf("director %s may have recorded more deletions, but cannot be queried: %s", d.Name, d.Error))
			continue
		}
		remembered = append(remembered, d.Status.MissedChanges...)
	}

	missed := own.Missed(remembered)
	deletes := catchup.Deletes(missed)
	for _, m := range deletes {
		if o.dryRun {
			fmt.Fprintf(out, "would delete %s\n", spec.Printable(m.Object()))
			continue
		}

		var options client.DeleteOptions
		if !o.force {
			options.IfMatch = m.ETag
		}
		switch err := catchup.Delete(ctx, director, own, m, options); {
		case err == nil:
			fmt.Fprintf(out, "deleted %s\n", spec.Printable(m.Object()))
		case errors.Is(err, catchup.ErrChanged):
			errs = append(errs, fmt.Errorf("kept %s: %w; to delete it anyway, add --force", m.Object(), err))
		default:
			errs = append(errs, err)
		}
	}

	switch {
	case len(missed) > len(deletes):
		fmt.Fprintln(out, "this director has also missed new or changed objects: run terraform apply")
	case len(missed) == 0 && errs == nil:
		fmt.Fprintln(out, "no other director knows of a change that this one has missed")
	}
	return errors.Join(errs...)
}
