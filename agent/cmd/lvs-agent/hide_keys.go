package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
)

func hideKeysCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "hide-keys",
		Short: "Hide the CA key and Terraform's credentials from the running service",
		Long: "Hide the CA key and Terraform's credentials from the running service, without a restart.\n\n" +
			"The unit's InaccessiblePaths= does not cover files that are created or replaced after the service starts. This\n" +
			"command applies it again. renew, admit and lvs-agent-hide-keys.path do so automatically.",
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if os.Geteuid() != 0 {
				return errors.New("hide-keys changes the service's mounts: run it as root")
			}
			return sandbox.HideServiceFiles(cmd.Context())
		},
	}
}

// hideKeysIn hides the keys if dir is the service's configuration directory. A failure is only a warning, because it
// does not affect the command's own work.
func hideKeysIn(cmd *cobra.Command, dir string) {
	given, errGiven := os.Stat(dir)
	own, errOwn := os.Stat(filepath.Dir(defaultConfigFile))
	isServiceDir := errGiven == nil && errOwn == nil && os.SameFile(given, own)
	if os.Geteuid() != 0 || !isServiceDir {
		return
	}

	if err := sandbox.HideServiceFiles(cmd.Context()); err != nil {
		fmt.Fprintln(cmd.ErrOrStderr(), "warning:", err)
	}
}
