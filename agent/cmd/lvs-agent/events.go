package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"time"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func eventsCommand() *cobra.Command {
	var to connection
	var since uint64
	var asJSON bool
	cmd := &cobra.Command{
		Use:   "events",
		Short: "Stream a director's events",
		Long: "Stream a director's events until interrupted.\n\n" +
			"If the connection drops, the command reconnects and resumes where it stopped. Events that are no longer available\n" +
			"are reported on standard error.\n\n" + tokenHelp,
		Args: cobra.NoArgs,
		RunE: to.run(func(cmd *cobra.Command, _ []string, director *client.Client) error {
			f := eventPrinter{
				director: director,
				after:    since,
				out:      cmd.OutOrStdout(),
				errOut:   cmd.ErrOrStderr(),
				print:    printEvent,
			}
			if asJSON {
				f.print = printJSON
			}

			if !cmd.Flags().Changed("since") {
				status, err := director.Status(cmd.Context())
				if err != nil {
					return err
				}
				f.after = status.Events.Revision
			}
			return f.run(cmd.Context())
		}),
	}

	to.flags(cmd)
	cmd.Flags().Uint64Var(
		&since,
		"since",
		0,
		"start after the event with this `REVISION`; 0 starts with the first event (default: new events only)",
	)
	cmd.Flags().BoolVar(&asJSON, "json", false, "print JSON, one event per line")
	return cmd
}

// The delay between attempts to reach a director doubles from firstRetry to lastRetry.
const (
	firstRetry = time.Second
	lastRetry  = 15 * time.Second
)

// eventPrinter prints the events of a director.
type eventPrinter struct {
	director    *client.Client
	after       uint64
	out, errOut io.Writer
	print       func(io.Writer, spec.Event) error
	// connected is set once the director has responded.
	connected bool
}

// run prints events until ctx is canceled, which is not an error.
func (f *eventPrinter) run(ctx context.Context) error {
	retries := backoff.Doubling{First: firstRetry, Max: lastRetry}
	wait := retries.First
	for {
		before := f.after
		err := f.connect(ctx)

		// A director that has never responded is more likely a wrong endpoint than a restart.
		disconnected := client.IsUnreachable(err) && f.connected
		again := disconnected || client.IsStatus(err, http.StatusServiceUnavailable)

		switch {
		case ctx.Err() != nil:
			return nil //nolint:nilerr // the user has interrupted the command
		case client.IsStatus(err, http.StatusGone):
			if err := f.skipLost(ctx); err != nil {
				return err
			}
			continue
		case err != nil && !again:
			return err
		case err != nil && wait == retries.First:
			fmt.Fprintf(f.errOut, "%s; retrying\n", spec.Printable(err.Error()))
		}

		if f.after != before {
			wait = retries.First
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(wait):
		}
		wait = retries.After(wait)
	}
}

// connect prints events until the connection closes.
func (f *eventPrinter) connect(ctx context.Context) error {
	for e, err := range f.director.Events(ctx, f.after) {
		if err != nil {
			f.connected = f.connected || client.IsStatus(err, http.StatusGone)
			return err
		}

		f.connected = true
		if e.Revision != 0 {
			f.after = e.Revision
		}
		if err := f.print(f.out, e); err != nil {
			return err
		}
	}
	f.connected = true // a response without events counts, too
	return nil
}

// skipLost reports lost events and continues with the oldest one that is left.
func (f *eventPrinter) skipLost(ctx context.Context) error {
	status, err := f.director.Status(ctx)
	if err != nil {
		return err
	}

	kept := status.Events
	switch {
	case f.after > kept.Revision:
		fmt.Fprintf(
			f.errOut,
			"events were lost: %d is not a revision of this director; resuming after %d\n",
			f.after,
			kept.Compacted,
		)
	case f.after < kept.Compacted:
		fmt.Fprintf(f.errOut, "events were lost: revisions %d to %d are no longer available\n", f.after+1, kept.Compacted)
	}
	f.after = kept.Compacted
	return nil
}

func printJSON(w io.Writer, e spec.Event) error {
	data, err := spec.Encode(e)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "%s\n", data)
	return err
}

// printEvent prints an event as one line of text, unless it is bookkeeping.
func printEvent(w io.Writer, e spec.Event) error {
	if e.IsBookkeeping() {
		return nil
	}
	_, err := fmt.Fprintf(w, "%s  %s\n", e.Time.Local().Format("2006-01-02 15:04:05.000"), spec.Printable(e.Text()))
	return err
}
