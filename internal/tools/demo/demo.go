// Package demo shows the project's main job: Terraform sets up a pair of directors, a client is served through a typo and a
// failover, a plan reports drift, and a destroy removes everything.
package demo

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// Main implements a demo's command. It exits with the status that run returns, or with 1 after an error.
func Main(run func(context.Context) (exitStatus int, err error)) {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	status, err := run(ctx)
	switch {
	case ctx.Err() != nil:
		fmt.Fprintln(os.Stderr, "\ndemo: interrupted; its hosts and files were removed")
		status = 130
	case err != nil:
		fmt.Fprintln(os.Stderr, "\ndemo:", err)
		status = 1
	}
	stop()
	os.Exit(status)
}

type demo struct {
	Site
	*progress
	tf     *director.Terraform
	stalls stallMeter
	tasks  sync.WaitGroup
}

// action returns the result to print for a step, or the condition that failed.
type action func(context.Context) (result string, err error)

type step struct {
	title string
	do    action
}

// Show runs the steps on a site, until one fails. The working directory is the repository, after `make build`.
func Show(ctx context.Context, site Site, out io.Writer) error {
	d := &demo{Site: site, progress: &progress{out: out}}
	if err := d.installTerraform(); err != nil {
		return err
	}

	ctx, cancel := context.WithCancel(ctx)
	defer d.tasks.Wait()
	defer cancel()
	d.tasks.Go(func() { d.stalls.run(ctx) })

	start := time.Now()
	d.printf("\nA client, two directors (d1, d2) and two real servers share 192.0.2.0/24 %s.\n\n", d.Description)
	for _, s := range d.script() {
		if err := d.runStep(ctx, s.title, s.do); err != nil {
			return err
		}
	}
	d.printf("\nAll steps passed in %s, %s.\n", time.Since(start).Round(100*time.Millisecond), d.Description)
	return nil
}

func (d *demo) script() []step {
	steps := []step{
		{"terraform init and apply of examples/ha-pair-dr", d.repeatIfStalled(d.apply)},
		{"The client sends requests to " + Service.String(), d.startClient},
		{"The IPVS tables of both directors", d.tables},
		{"terraform apply again", d.repeatIfStalled(d.applyAgain)},
		{"terraform apply with a typo in the health check: " + traffic.MissingPath, d.repeatIfStalled(d.typo)},
	}
	if d.RestartBackup != nil {
		steps = append(steps, step{"kill -9 of the backup's agent, and a restart", d.repeatIfStalled(d.restart)})
	}
	return append(steps, []step{
		{"The active director crashes", d.failover},
		{"The director comes back", d.comeBack},
		{"Outside Terraform, d2's API sets weight 9 for 192.0.2.22:80; terraform plan", d.repeatIfStalled(d.drift)},
		{"terraform apply, and plan again", d.repeatIfStalled(d.repair)},
		{"terraform destroy", d.destroy},
	}...)
}

func (d *demo) installTerraform() error {
	provider, err := filepath.Abs("bin/terraform-provider-lvs")
	if err != nil {
		return err
	}
	terraform := cmp.Or(os.Getenv("TERRAFORM"), "terraform")
	d.tf, err = director.InstallTerraform(d.Operator, terraform, provider, "examples/ha-pair-dr", d.Dir, d.Variables)
	return err
}
