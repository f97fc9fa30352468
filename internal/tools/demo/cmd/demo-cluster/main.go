// Command demo-cluster demonstrates an anycast address on three directors behind a BGP router (FRR), alongside a VRRP
// pair on the same agents. Each director has its own kernel. Both setups go through the same events while a client
// holds connections and opens new ones: directors are drained, upgraded, disconnected and added, and a real server
// fails. It exits with status 1 if the cluster breaks a connection that should have survived.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func main() {
	upgrades := flag.Int("upgrades", 0, "run only the in-place upgrade, this many times")
	flag.Parse()
	scenario := events()
	if *upgrades > 0 {
		scenario = slices.Repeat([]event{upgradeInPlace()}, *upgrades)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	err := run(ctx, scenario)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "\ndemo-cluster:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, scenario []event) error {
	if !lab.HasRoot() {
		return errors.New("it creates networks for its VMs, which requires root: run it with sudo")
	}
	if err := lab.Installed(); err != nil {
		return err
	}
	if err := lab.FindFRR(); err != nil {
		return err
	}
	return show(ctx, scenario)
}
