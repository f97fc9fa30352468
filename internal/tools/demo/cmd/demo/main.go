// Command demo demonstrates the project on a real kernel: Terraform sets up a pair of directors, a client is served
// through a failover, a plan reports drift, and a destroy removes everything. It exits with status 1 if a step fails.
package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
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

// run runs the demo on this host, or re-executes itself in a guest whose kernel has IPVS.
func run(ctx context.Context) (status int, err error) {
	if lab.HasRoot() && lab.HasIPVS() {
		return 0, show(ctx)
	}
	if err := lab.Installed(); err != nil {
		return 1, err
	}
	self, err := os.Executable()
	if err != nil {
		return 1, err
	}
	fmt.Println("IPVS is not available on this kernel: booting a guest kernel.")
	return lab.Guest{}.Run(ctx, os.Stdout, self)
}

// show runs the steps in a temporary directory.
func show(ctx context.Context) error {
	dir, err := os.MkdirTemp("", "lvs-demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	terraform := os.Getenv("TERRAFORM")
	if terraform == "" {
		terraform = "terraform"
	}
	d := &demo{
		progress:  &progress{out: os.Stdout},
		dir:       dir,
		agent:     filepath.Join(root, "bin", "lvs-agent"),
		provider:  filepath.Join(root, "bin", "terraform-provider-lvs"),
		example:   filepath.Join(root, "examples", "ha-pair-dr"),
		terraform: terraform,
	}
	return d.run(ctx)
}
