// Command lvs-agent is the daemon and command line of a Linux Virtual Server director. It receives the desired state
// over HTTP and applies it.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	versions "github.com/lvs-director/terraform-provider-lvs/internal/version"
)

// version is set by the linker in a release, and by main where Go's build information has it.
var version = "dev"

func main() {
	if sandbox.IsSupervisor(os.Args) {
		if err := sandbox.Supervise(os.Stdin, os.Stdout); err != nil {
			fmt.Fprintln(os.Stderr, "lvs-agent:", err)
			os.Exit(1)
		}
		return
	}

	version = versions.Of(version)
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	if err := rootCommand().ExecuteContext(ctx); err != nil {
		if status, is := errors.AsType[exitStatus](err); is {
			os.Exit(int(status))
		}
		fmt.Fprintln(os.Stderr, "lvs-agent:", printableLines(err.Error()))
		os.Exit(1)
	}
}

// printableLines is spec.Printable for each line of a text that may come from elsewhere.
func printableLines(text string) string {
	lines := strings.Split(text, "\n")
	for i, line := range lines {
		lines[i] = spec.Printable(line)
	}
	return strings.Join(lines, "\n")
}

func rootCommand() *cobra.Command {
	root := &cobra.Command{
		Use:           "lvs-agent",
		Short:         "Run and manage a Linux Virtual Server (LVS) load balancer",
		SilenceErrors: true,
		SilenceUsage:  true,
	}

	// cobra's version flag uses text/template, which keeps the linker from removing unused methods and adds 6 MB.
	printVersion := root.Flags().BoolP("version", "v", false, "version for lvs-agent")
	root.RunE = func(cmd *cobra.Command, _ []string) error {
		if !*printVersion {
			return cmd.Help()
		}
		fmt.Fprintln(cmd.OutOrStdout(), "lvs-agent", version)
		return nil
	}

	addGroup(root, "Set up a director", initCommand(), admitCommand(), convertCommand(), replaceKeepalivedCommand(), validateCommand(), runCommand())
	addGroup(root, "Inspect and diagnose", statusCommand(), doctorCommand(), eventsCommand(), historyCommand(), connectionsCommand())
	addGroup(root, "Move traffic", failoverCommand(), drainCommand(), unfenceCommand(), evacuateCommand())
	addGroup(root, "Maintain the agent", reloadCommand(), upgradeCommand(), backupCommand())
	addGroup(root, "Manage credentials", tokenCommand(), renewCommand(), caCommand(), hideKeysCommand())
	addGroup(root, "Recover from a failure", restoreCommand(), releaseCommand(), catchUpCommand(), missedChangesCommand(), planNotesCommand())
	root.AddCommand(versionCommand())
	return root
}

// addGroup adds commands under a heading of --help.
func addGroup(root *cobra.Command, task string, commands ...*cobra.Command) {
	root.AddGroup(&cobra.Group{ID: task, Title: task + ":"})
	for _, cmd := range commands {
		cmd.GroupID = task
		root.AddCommand(cmd)
	}
}
