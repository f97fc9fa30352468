package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

const machineUsage = `usage: lab machine [-n 2] [COMMAND [ARGUMENT...]]

Boots whole machines, Debian with systemd and IPVS, on one switch: m1 is 192.0.2.11, m2 is 192.0.2.12 and so on.
COMMAND runs on m1 as root; without one there is a shell on each. They see this directory as /mnt, and are gone afterwards.

`

// runMachines boots VMs, and runs a command on the first one or opens interactive shells.
func runMachines(ctx context.Context, args []string) int {
	flags := flag.NewFlagSet("lab machine", flag.ContinueOnError)
	count := flags.Int("n", 1, "how many `machines`, up to 9")
	flags.Usage = func() {
		_, _ = fmt.Fprint(flags.Output(), machineUsage)
		flags.PrintDefaults()
	}
	if err := flags.Parse(args); err != nil {
		return statusUsage
	}
	if *count < 1 || *count > 9 {
		flags.Usage()
		return statusUsage
	}
	status, err := useMachines(ctx, *count, flags.Args())
	if err != nil {
		fmt.Fprintln(os.Stderr, "lab:", err)
		return statusGuest
	}
	return status
}

func useMachines(ctx context.Context, count int, command []string) (status int, err error) {
	network, err := lab.NewNetwork(ctx)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, network.Close()) }()
	dir, err := os.Getwd()
	if err != nil {
		return 0, err
	}
	machines := make([]*machine.Machine, count)
	for i := range machines {
		machines[i], err = machine.Add(network, fmt.Sprintf("m%d", i+1),
			netip.MustParsePrefix(fmt.Sprintf("192.0.2.1%d/24", i+1)))
		if err != nil {
			return 0, err
		}
	}
	if err := machine.PowerOn(ctx, machines...); err != nil {
		return 0, err
	}
	for _, m := range machines {
		if err := m.Mount(ctx, dir, "/mnt"); err != nil {
			return 0, err
		}
	}
	if len(command) > 0 {
		return machines[0].Run(ctx, machine.Command{Argv: command, Stdout: os.Stdout, Stderr: os.Stderr})
	}
	return 0, shells(ctx, machines)
}

// switchKey is Ctrl-], which switches to the next VM.
const switchKey = 0x1d

// shells runs a shell on each VM until one exits. One shell at a time is attached to the terminal.
func shells(ctx context.Context, machines []*machine.Machine) error {
	size, err := unix.IoctlGetWinsize(int(os.Stdin.Fd()), unix.TIOCGWINSZ)
	if err != nil {
		return errors.New("a shell wants a terminal: say a command, or run it in one")
	}
	if err := stty("raw", "-echo"); err != nil {
		return err
	}
	defer func() { _ = stty("sane") }()
	if len(machines) > 1 {
		fmt.Print("Ctrl-] goes to the next machine.\r\n")
	}
	screen := &screen{}
	ended := make(chan error, len(machines))
	var keyboards []io.Writer
	for i, m := range machines {
		input, keyboard := io.Pipe()
		keyboards = append(keyboards, keyboard)
		go func() { ended <- m.Shell(ctx, input, screen.of(i), size.Row, size.Col) }()
	}
	go screen.typeInto(keyboards)
	return <-ended
}

func stty(arguments ...string) error {
	cmd := exec.Command("stty", arguments...)
	cmd.Stdin = os.Stdin
	return cmd.Run()
}
