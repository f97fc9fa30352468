package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/install"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived/migration"
)

// keepalivedPrograms returns the lines of agent.hcl that allow what this host's keepalived runs and tracks.
func keepalivedPrograms() (string, error) {
	running, err := migration.Find()
	if err != nil {
		return "", err
	}
	result, err := keepalived.Convert([]keepalived.Input{running.Input})
	if err != nil {
		return "", err
	}

	_, lines, _ := strings.Cut(result.Programs, "\n") // the first one explains where to add them
	return lines, nil
}

// addPrograms implements --keepalived and --start for a director that is already set up.
func addPrograms(cmd *cobra.Command, d install.Director) error {
	added, skipped, err := d.AddPrograms()
	if err != nil {
		return fmt.Errorf("--keepalived: %w", err)
	}

	out := cmd.OutOrStdout()
	announcePrograms(out, added)
	if skipped != "" {
		fmt.Fprintf(out, "%s has other settings for these, which were kept. To match keepalived, merge them manually:\n%s\n",
			install.ConfigFile, printableLines(keepalived.MaskPrograms(skipped)))
	}
	if err := startIfRequested(cmd, d); err != nil {
		return err
	}

	switch {
	case added == "":
		fmt.Fprintf(out, "This director is already set up, and nothing was added to %s.\n", install.ConfigFile)
	case d.Starts:
		return systemctl(cmd.Context(), "reload", "lvs-agent")
	default:
		fmt.Fprintln(out, "If the agent is running, run: systemctl reload lvs-agent")
	}
	return nil
}

// announcePrograms shows the privileges that init has granted.
func announcePrograms(out io.Writer, added string) {
	if added == "" {
		return
	}
	fmt.Fprintf(out, "Added to %s:\n%s\n", install.ConfigFile, printableLines(keepalived.MaskPrograms(added)))
	if strings.Contains(added, "host_environment = true") {
		fmt.Fprint(out, "Hooks with host_environment run as root outside the agent's sandbox, as they do under keepalived.\n\n")
	}
}
