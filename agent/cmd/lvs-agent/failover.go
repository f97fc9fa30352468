package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func failoverCommand() *cobra.Command {
	var to connection
	var undo, anycast bool
	cmd := &cobra.Command{
		Use:   "failover NAME",
		Short: "Fail over a VRRP instance or an anycast address to other directors",
		Long: "Fail over a VRRP instance or an anycast address to other directors.\n\n" +
			"For a VRRP instance, this director keeps the VIPs until it receives an advert from the new active director. It then\n" +
			"stays backup until that director goes down or you undo the failover. If no director takes over, this one stays\n" +
			"active and the exit status is 1.\n\n" +
			"An anycast address is withdrawn, and the command returns once routers have had time to converge. If no other\n" +
			"director announces the address, it stays announced and the exit status is 1.\n\n" +
			"Restarting the agent undoes a failover; upgrading it does not.\n\n" + tokenHelp,
		Args: cobra.ExactArgs(1),
		RunE: to.run(func(cmd *cobra.Command, args []string, director *client.Client) (err error) {
			run := failoverOfAddress
			if !anycast {
				run, err = failoverOf(cmd.Context(), director, args[0])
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
	return cmd
}

// failover starts or cancels the failover of an object, and prints the result.
type failover func(ctx context.Context, director *client.Client, out io.Writer, name string, undo bool) error

// failoverOf returns the failover for the object of that name. For compatibility, a VRRP instance takes precedence.
func failoverOf(ctx context.Context, director *client.Client, name string) (failover, error) {
	status, err := director.Status(ctx)
	if err != nil {
		return nil, err
	}

	_, instance := status.VRRPInstances[name]
	if _, address := status.AnycastAddresses[name]; address && !instance {
		return failoverOfAddress, nil
	}
	return failoverOfInstance, nil
}

func failoverOfInstance(ctx context.Context, director *client.Client, out io.Writer, name string, undo bool) error {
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
	return nil
}

func printFailover(w io.Writer, name string, s spec.VRRPInstanceStatus) {
	fmt.Fprintf(
		w,
		"%s is %s here and will not take over unless the active director goes down; to undo:\n    lvs-agent failover --undo %[1]s\n",
		name,
		s.State,
	)
	if s.ActiveRouter != "" {
		fmt.Fprintf(w, "active router: %s\n", spec.Printable(s.ActiveRouter))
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
