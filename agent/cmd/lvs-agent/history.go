package main

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func historyCommand() *cobra.Command {
	var to connection
	var filter spec.HistoryFilter
	var since string
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "history [NAME]",
		Short: "Show the history of configuration changes",
		Long: "Show the history of configuration changes on this director: the caller, the time, and each field's old and new\n" +
			"value. The newest change is listed last.\n\n" +
			"NAME selects an object, a virtual server with its real servers, or a real server by ADDRESS:PORT.\n\n" + tokenHelp,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			filter.Name = strings.Join(args, "")
			if since != "" {
				filter.Since, err = parseMoment("--since", since, -1)
				if err != nil {
					return err
				}
			}

			director, err := to.open()
			if err != nil {
				return err
			}
			history, err := director.History(cmd.Context(), filter)
			if err != nil {
				return err
			}

			if asJSON {
				view.PrintHistoryGaps(view.ScreenOf(cmd.ErrOrStderr()), history)
				return view.PrintJSONLines(cmd.OutOrStdout(), history.Entries)
			}
			view.PrintHistory(view.ScreenOf(cmd.OutOrStdout()), history)
			return nil
		},
	}

	to.flags(cmd)
	cmd.Flags().StringVar(&filter.Caller, "caller", "", "show only changes made by this token, certificate or user")
	cmd.Flags().StringVar(&since, "since", "", "show only changes within a duration, such as 2h or 7d, or since a date or RFC 3339 time")
	cmd.Flags().IntVar(&filter.Limit, "limit", 100, "number of most recent changes to show")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON, one change per line")
	return cmd
}

// parseMoment reads a date, an RFC 3339 time, or a duration from now. direction is -1 for the past and 1 for the future.
func parseMoment(flag, text string, direction int) (time.Time, error) {
	for _, layout := range []string{time.RFC3339, time.DateOnly} {
		if at, err := time.Parse(layout, text); err == nil {
			return at, nil
		}
	}

	if number, inDays := strings.CutSuffix(text, "d"); inDays {
		if days, err := strconv.ParseUint(number, 10, 15); err == nil {
			return time.Now().AddDate(0, 0, direction*int(days)), nil
		}
	}

	if d, err := time.ParseDuration(text); err == nil && d >= 0 {
		return time.Now().Add(time.Duration(direction) * d), nil
	}
	return time.Time{}, fmt.Errorf("%s %q is invalid: use a duration such as 12h or 90d, a date such as 2027-12-31, or an RFC 3339 time", flag, text)
}
