package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/kernelsite"
)

// jobVariable is set in a guest. It names the directory of jobFile and reportFile.
const (
	jobVariable = "LVS_MODEL_JOB"
	jobFile     = "job.json"
	reportFile  = "report.json"
)

// guestJob is what a guest runs, and guestReport its result.
type (
	guestJob struct {
		model.Job
		Programs kernelsite.Programs
	}
	guestReport struct {
		model.Report
		Log string
	}
)

// runInGuest boots a guest in which this binary runs the job.
func runInGuest(ctx context.Context, progress io.Writer, job guestJob) (report guestReport, err error) {
	dir, err := os.MkdirTemp("", "lvs-model-")
	if err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	self, err := os.Executable()
	if err := errors.Join(err, writeJSON(filepath.Join(dir, jobFile), job)); err != nil {
		return report, err
	}
	// Signals are expensive in a guest.
	guest := lab.Guest{Memory: "1G", Env: append(os.Environ(), jobVariable+"="+dir, "GODEBUG=asyncpreemptoff=1")}
	guest.Stock = job.Sequence.NeedsNftables()
	status, err := guest.Run(ctx, progress, self)
	if err != nil {
		return report, err
	}
	if status != 0 {
		return report, fmt.Errorf("the guest for %s exited with status %d", job.Sequence.Layout, status)
	}
	return readJSON[guestReport](filepath.Join(dir, reportFile))
}

// runJob is the guest's side of runInGuest.
func runJob(ctx context.Context, dir string) error {
	job, err := readJSON[guestJob](filepath.Join(dir, jobFile))
	if err != nil {
		return err
	}
	var log lab.LogBuffer
	report, err := kernelsite.Run(ctx, job.Programs, job.Job, os.Stdout, &log)
	if err != nil {
		return err
	}
	return writeJSON(filepath.Join(dir, reportFile), guestReport{report, log.String()})
}

type message interface{ guestJob | guestReport }

func writeJSON[M message](path string, m M) error {
	text, err := json.Marshal(m)
	return errors.Join(err, os.WriteFile(path, text, 0o600))
}

func readJSON[M message](path string) (m M, err error) {
	text, err := os.ReadFile(path)
	if err == nil {
		err = json.Unmarshal(text, &m)
	}
	return m, err
}
