package main

import (
	"bufio"
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strconv"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix/site"
)

// runInGuests runs the rows that need nftables on the distribution's kernel, and meanwhile the others on the faster user-mode kernel.
func (s settings) runInGuests(ctx context.Context, report func(matrix.Result)) error {
	if _, err := os.Stat(s.agent); err != nil {
		return err
	}

	var mu sync.Mutex
	reportInTurn := func(r matrix.Result) {
		mu.Lock()
		defer mu.Unlock()
		report(r)
	}

	userMode, emulated := s, s
	userMode.rows = slices.DeleteFunc(slices.Clone(s.rows), matrix.Row.NeedsNftables)
	emulated.rows = slices.DeleteFunc(slices.Clone(s.rows), func(r matrix.Row) bool { return !r.NeedsNftables() })
	emulated.jobs = s.emulatedJobs

	guests, ctx := errgroup.WithContext(ctx)
	guests.Go(func() error { return userMode.runInGuest(ctx, lab.Guest{}, reportInTurn) })
	// On the host's clock, an emulated CPU is so slow that checks and requests would time out.
	guests.Go(func() error {
		return emulated.runInGuest(ctx, lab.Guest{Stock: true, CountInstructions: true}, reportInTurn)
	})
	return guests.Wait()
}

func (s settings) runInGuest(ctx context.Context, guest lab.Guest, report func(matrix.Result)) error {
	if len(s.rows) == 0 {
		return nil
	}

	self, err := os.Executable()
	if err := errors.Join(err, lab.Installed()); err != nil {
		return err
	}
	argv := []string{self, "-here", "-agent", s.agent, "-logs", s.logs, "-jobs", strconv.Itoa(s.jobs)}
	for _, r := range s.rows {
		argv = append(argv, r.String())
	}

	results, output := io.Pipe()
	var reader sync.WaitGroup
	reader.Go(func() { readResults(results, report) })

	status, err := guest.Run(ctx, output, argv...)
	_ = output.Close()
	reader.Wait()

	if err == nil && status != 0 {
		return fmt.Errorf("a guest exited with status %d", status)
	}
	return err
}

// readResults passes other lines through, such as a panic.
func readResults(output io.Reader, report func(matrix.Result)) {
	lines := bufio.NewReader(output)
	for {
		line, err := lines.ReadBytes('\n')

		var r matrix.Result
		if json.Unmarshal(line, &r) == nil {
			report(r)
		} else {
			fmt.Fprint(os.Stderr, string(line))
		}
		if err != nil {
			return
		}
	}
}

// runHere is the guest's side of runInGuest.
func (s settings) runHere(ctx context.Context) error {
	l := site.Lab{Agent: s.agent, Logs: s.logs}

	var rows errgroup.Group
	rows.SetLimit(s.jobs)
	for _, r := range s.rows {
		rows.Go(func() error {
			line, err := json.Marshal(l.Try(ctx, r))
			if err == nil {
				_, err = fmt.Println(string(line))
			}
			return err
		})
	}
	return rows.Wait()
}
