package main

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func failoverCommand() *cobra.Command {
	var to connection
	var undo, anycast, wait bool
	cmd := &cobra.Command{
		Use:   "failover NAME",
		Short: "Fail over a VRRP instance or an anycast address to other directors",
		Long: "Fail over a VRRP instance or an anycast address to other directors.\n\n" +
			"For a VRRP instance, this director keeps the VIPs until it receives an advert from the new active director. It then\n" +
			"stays backup until that director goes down or yields after a failure, or you undo the failover. If no director takes\n" +
			"over, this one stays active and the exit status is 1. It is also 1 if the successor turns out not to serve.\n\n" +
			"With drain_timeout, open connections to a program on this director continue after the move. --wait-for-drain\n" +
			"returns once they have closed or been reset, also on a director that is already a backup. If the VIPs return\n" +
			"meanwhile, the exit status is 1.\n\n" +
			"An anycast address is withdrawn, and the command returns once routers have had time to converge. If no other\n" +
			"director announces the address, it stays announced and the exit status is 1.\n\n" +
			"A reboot undoes a failover. A restart of the agent undoes only that of an anycast address.\n\n" + tokenHelp,
		Args: cobra.ExactArgs(1),
		RunE: to.run(func(cmd *cobra.Command, args []string, director *client.Client) (err error) {
			run := failoverOfAddress
			if !anycast {
				run, err = failoverOf(cmd.Context(), director, args[0], wait)
				if err != nil {
					return err
				}
			}
			return run(cmd.Context(), director, cmd.OutOrStdout(), args[0], undo)
		}),
	}

	to.flags(cmd)
	cmd.Flags().BoolVar(&undo, "undo", false, "undo the failover, so that this director is eligible again")
	cmd.Flags().BoolVar(&anycast, "anycast", false, "treat NAME as an anycast address, even if a VRRP instance has the same name")
	cmd.Flags().BoolVar(&wait, "wait-for-drain", false, "wait until the open connections of a VRRP instance have closed or been reset")
	cmd.MarkFlagsMutuallyExclusive("wait-for-drain", "undo")
	cmd.MarkFlagsMutuallyExclusive("wait-for-drain", "anycast")
	return cmd
}

// failover starts or cancels the failover of an object, and prints the result.
type failover func(ctx context.Context, director *client.Client, out io.Writer, name string, undo bool) error

// failoverOf returns the failover for the object of that name. For compatibility, a VRRP instance takes precedence.
func failoverOf(ctx context.Context, director *client.Client, name string, wait bool) (failover, error) {
	status, err := director.Status(ctx)
	if err != nil {
		return nil, err
	}

	_, instance := status.VRRPInstances[name]
	if _, address := status.AnycastAddresses[name]; address && !instance {
		return failoverOfAddress, nil
	}
	return instanceFailover{wait, missingSync(status.WarningDetails)}.run, nil
}

type instanceFailover struct {
	waitForDrain bool
	// unsynced is why the move breaks open connections. It goes ahead, as it would without any sync.
	unsynced spec.Warnings
}

func missingSync(all spec.Warnings) spec.Warnings {
	return slices.DeleteFunc(slices.Clone(all), func(w spec.Warning) bool {
		return w.Code != spec.WarningSyncUnavailable && w.Code != spec.WarningSyncImpaired
	})
}

func (f instanceFailover) run(ctx context.Context, director *client.Client, out io.Writer, name string, undo bool) error {
	if undo {
		if err := director.EndFailover(ctx, name); err != nil {
			return err
		}
		fmt.Fprintf(out, "%s can become active on this director again\n", name)
		return nil
	}

	instance, err := director.Failover(ctx, name)
	if err != nil {
		return err
	}
	printFailover(out, name, instance.Status)
	for _, w := range f.unsynced {
		fmt.Fprintln(out, spec.Printable(w.Message))
	}

	if !f.waitForDrain {
		printDrain(out, client.InstanceDrain{Instance: name, VIPDrain: instance.Status.Drain})
		return nil
	}
	if err := director.AwaitVIPDrain(ctx, name, func(d client.InstanceDrain) { fmt.Fprintln(out, d) }); err != nil {
		return fmt.Errorf("wait for the drain: %w", err)
	}
	return nil
}

func printDrain(w io.Writer, d client.InstanceDrain) {
	if d.Phase == spec.VIPDraining {
		fmt.Fprintf(w, "%s; to wait:\n    lvs-agent failover --wait-for-drain %s\n", d, d.Instance)
	} else if d.Phase != "" {
		fmt.Fprintln(w, d)
	}
}

func printFailover(w io.Writer, name string, s spec.VRRPInstanceStatus) {
	fmt.Fprintf(
		w,
		"%s is %s here and will not take over unless the active director goes down or yields after a failure; to undo:\n    lvs-agent failover --undo %[1]s\n",
		name,
		s.State,
	)
	if s.ActiveRouter != "" {
		fmt.Fprintf(w, "active router: %s\n", spec.Printable(s.ActiveRouter))
	}
	if s.Move.Phase != "" {
		fmt.Fprintln(w, client.DescribeMove(s.Move))
	}
}

func failoverOfAddress(ctx context.Context, director *client.Client, out io.Writer, name string, undo bool) error {
	if undo {
		if err := director.EndFailoverAnycast(ctx, name); err != nil {
			return err
		}
		fmt.Fprintf(out, "%s is announced again as soon as it can be served\n", name)
		return nil
	}

	address, err := director.FailoverAnycast(ctx, name)
	if err != nil {
		return err
	}
	fmt.Fprintf(out, "%s is %s here and served by other directors; to undo:\n    lvs-agent failover --undo %[1]s\n", name, address.Status.State)
	return nil
}
