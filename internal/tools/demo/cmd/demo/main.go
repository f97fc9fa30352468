// Command demo runs package demo on the most real site that the host allows: its own kernel, a guest kernel, or a
// simulation. It exits with status 1 if a step fails.
package main

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"os/exec"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/demo"
)

func main() { demo.Main(run) }

func run(ctx context.Context) (exitStatus int, err error) {
	if lab.IsGuest() {
		return 0, showOnKernel(ctx, "on a guest's real kernel")
	}

	noHost := lab.TryHost()
	if noHost == nil {
		return 0, showOnKernel(ctx, "in network namespaces on this host's kernel")
	}
	fmt.Println("Not using this host's kernel:", noHost)

	noGuest := lab.TryGuest(ctx)
	if noGuest == nil {
		return runInGuest(ctx)
	}
	fmt.Println("Not using a guest kernel:", noGuest)

	return 0, execSimulation(ctx)
}

func runInGuest(ctx context.Context) (exitStatus int, err error) {
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	fmt.Println("Booting a guest kernel as an ordinary process.")
	return lab.Guest{}.Run(ctx, os.Stdout, self)
}

// execSimulation replaces this process. The simulation contains the agent's internals, so it is a separate program, which
// most hosts never have to compile.
func execSimulation(ctx context.Context) error {
	const program = "bin/demo-simulated"

	fmt.Println("Building simulated directors. Terraform, the provider and the agents are real; the kernel and the network are not.")
	build := exec.CommandContext(ctx, cmp.Or(os.Getenv("GO"), "go"), "build", "-o", program, "./agent/sim/cmd/demo")
	build.Stdout, build.Stderr = os.Stdout, os.Stderr
	if err := build.Run(); err != nil {
		return fmt.Errorf("build %s: %w", program, err)
	}
	return syscall.Exec(program, []string{program}, os.Environ())
}
