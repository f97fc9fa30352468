package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func planNotesCommand() *cobra.Command {
	return records[spec.PlanNoteFilter, spec.PlanNoteSummary]{
		use: "plan-notes", noun: "the notes that Terraform plans have left on this director",
		caution: "Create saved plans again afterward: without its notes, a plan may interrupt the service that it changes.",
		flag:    "caller", flagHelp: "select only notes from this token, certificate or user",
		filter: func(name, caller string) spec.PlanNoteFilter { return spec.PlanNoteFilter{Name: name, Caller: caller} },
		list:   (*client.Client).PlanNotes, remove: (*client.Client).ClearPlanNotes, show: view.PrintPlanNotes,
	}.command()
}

func missedChangesCommand() *cobra.Command {
	return records[spec.MissedChangeFilter, spec.MissedChange]{
		use: "missed-changes", noun: "this director's records of changes that other directors have missed",
		caution: "Without the records, a director takes traffic with its old configuration, and keeps destroyed objects.\n" +
			"Unless it is retired, run terraform apply instead.",
		flag: "director", flagHelp: "select only changes that this director has missed",
		filter: func(name, director string) spec.MissedChangeFilter {
			return spec.MissedChangeFilter{Name: name, Director: director}
		},
		list: (*client.Client).MissedChanges, remove: (*client.Client).ClearMissedChanges, show: view.PrintMissedChanges,
	}.command()
}

// records describes a command that lists and clears records which Terraform stores on a director.
type records[Filter any, Item view.Item] struct {
	use, noun, caution string
	flag, flagHelp     string
	filter             func(name, flag string) Filter
	list, remove       func(*client.Client, context.Context, Filter) ([]Item, error)
	show               func(view.Screen, []Item)
}

func (r records[Filter, Item]) command() *cobra.Command {
	const nameHelp = "NAME selects an object, or a virtual server with its real servers.\n\n"
	var to connection
	var selected string
	var all, asJSON bool

	run := func(call func(*client.Client, context.Context, Filter) ([]Item, error), heading string) func(*cobra.Command, []string) error {
		return to.run(func(cmd *cobra.Command, args []string, director *client.Client) error {
			items, err := call(director, cmd.Context(), r.filter(strings.Join(args, ""), selected))
			switch {
			case err != nil:
				return err
			case asJSON:
				return view.PrintJSONLines(cmd.OutOrStdout(), items)
			case len(items) > 0:
				fmt.Fprint(cmd.OutOrStdout(), heading)
			}
			r.show(view.ScreenOf(cmd.OutOrStdout()), items)
			return nil
		})
	}

	list := &cobra.Command{
		Use: "list [NAME]", Short: "List " + r.noun, Long: "List " + r.noun + ".\n\n" + nameHelp + tokenHelp,
		Args: cobra.MaximumNArgs(1), RunE: run(r.list, ""),
	}

	remove := &cobra.Command{
		Use: "clear [NAME]", Short: "Delete " + r.noun, Long: "Delete " + r.noun + ".\n\n" + r.caution + "\n\n" + nameHelp + tokenHelp,
		Args: cobra.MaximumNArgs(1), RunE: run(r.remove, "deleted:\n"),
		PreRunE: func(_ *cobra.Command, args []string) error {
			if filtered := strings.Join(args, "") != "" || selected != ""; filtered == all {
				return errors.New("select what to delete: pass NAME or --" + r.flag + ", or else --all")
			}
			return nil
		},
	}
	remove.Flags().BoolVar(&all, "all", false, "delete all of them")

	parent := &cobra.Command{
		Use: r.use, Short: "List or delete " + r.noun, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	for _, cmd := range []*cobra.Command{list, remove} {
		to.flags(cmd)
		cmd.Flags().StringVar(&selected, r.flag, "", r.flagHelp)
		cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON, one entry per line")
		parent.AddCommand(cmd)
	}
	return parent
}
