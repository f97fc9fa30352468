package main

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/lvs-director/terraform-provider-lvs/agent/keepalived"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// exitNeedsReview is the exit status of a conversion with remarks that need review.
const exitNeedsReview exitStatus = 3

// exitStatus is an error that carries only an exit status.
type exitStatus int

func (s exitStatus) Error() string { return fmt.Sprintf("exit status %d", int(s)) }

func convertCommand() *cobra.Command {
	var out string
	var asJSON, comparing, recommended bool
	cmd := &cobra.Command{
		Use:   "convert [NAME=]KEEPALIVED.CONF...",
		Short: "Convert keepalived configuration to Terraform",
		Long: `Convert keepalived configuration to Terraform.

Pass the files of all directors in one command, each with its director's name. The names default to d1, d2 and so on.
The configuration is written to standard output, and remarks to standard error. The exit status is 0 if everything
was converted, 3 if something needs review, and 1 if a file cannot be read.

Scripts are read from the directory of each file. Each line that behaves differently under an agent gets a TODO.

The result chooses servers and moves VIPs as keepalived does, and turns off each default that would not. --recommended
keeps those defaults, and adds the other settings that protect a VIP, or a TODO if one needs your decision. Apply it
with -var migrating=true while a director still runs keepalived.

With --compare, no configuration is written and nothing is changed. Run it on a director where keepalived is running
to compare the result with the kernel's IPVS table, the addresses and routes, and the VRRP adverts. The exit status is
0 if there are no differences, 3 if there are, and 1 if something cannot be read.`,
		Example: `  lvs-agent convert /etc/keepalived/keepalived.conf > main.tf
  lvs-agent convert d1=lb1/keepalived.conf d2=lb2/keepalived.conf --out lvs/
  lvs-agent convert --compare`,
		Args: func(cmd *cobra.Command, args []string) error {
			if comparing {
				return nil
			}
			return cobra.MinimumNArgs(1)(cmd, args)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			signal.Reset(os.Interrupt, syscall.SIGTERM) // there is nothing to clean up
			if comparing {
				return compare(cmd, args, asJSON)
			}

			// The process is short-lived, and would spend a third of its time on garbage collection.
			debug.SetGCPercent(-1)
			debug.SetMemoryLimit(1 << 30)

			convert := keepalived.Convert
			if recommended {
				convert = keepalived.ConvertRecommended
			}
			result, err := convert(inputs(args))
			if err != nil {
				return err
			}

			switch {
			case asJSON:
				err = printConversion(cmd.OutOrStdout(), *result)
			case out != "":
				err = writeConfiguration(out, result)
			default:
				_, err = fmt.Fprint(cmd.OutOrStdout(), result.Main, "\n", result.Variables)
			}
			if err != nil {
				return err
			}

			if !asJSON {
				summarize(cmd.ErrOrStderr(), result)
			}
			if result.Looks() {
				return exitNeedsReview
			}
			return nil
		},
	}

	cmd.Flags().StringVar(&out, "out", "", "output directory for main.tf, variables.tf and, if needed, programs.hcl; existing "+
		"files are never overwritten")
	cmd.Flags().BoolVar(&asJSON, "json", false, "print the files and remarks as JSON")
	cmd.Flags().BoolVar(&comparing, "compare", false, "compare the result with the keepalived running on this host; the file defaults to "+defaultKeepalivedFile)
	cmd.Flags().BoolVar(&recommended, "recommended", false, "prefer the safe defaults to keepalived's behavior")
	cmd.MarkFlagsMutuallyExclusive("recommended", "compare")
	cmd.MarkFlagsMutuallyExclusive("out", "json")
	cmd.MarkFlagsMutuallyExclusive("out", "compare")
	return cmd
}

// inputs parses [NAME=]FILE arguments. A file name that contains an equals sign must include its directory.
func inputs(args []string) []keepalived.Input {
	list := make([]keepalived.Input, len(args))
	for i, arg := range args {
		name, file, named := strings.Cut(arg, "=")
		if !named || strings.Contains(name, "/") {
			name, file = "", arg
		}
		list[i] = keepalived.Input{Director: name, File: file}
	}
	return list
}

// printConversion prints a result as JSON, without the passwords in programs.hcl.
func printConversion(w io.Writer, result keepalived.Result) error {
	if shown := result.MaskedPrograms(); shown != result.Programs {
		result.Programs = shown + "\n# TODO Passwords are masked here. For the complete file, use --out instead of --json.\n"
	}
	return json.MarshalWrite(w, result, jsontext.Multiline(true))
}

// writeConfiguration writes the files to dir without overwriting any.
func writeConfiguration(dir string, result *keepalived.Result) error {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("create the output directory: %w", err)
	}

	type output struct {
		name, text string
		mode       os.FileMode
	}
	files := []output{{"main.tf", result.Main, 0o644}, {"variables.tf", result.Variables, 0o644}}
	if result.Programs != "" {
		// It has the programs' exact arguments, including any password.
		files = append(files, output{"programs.hcl", result.Programs, 0o600})
	}

	// Check all names first, so that a conflict leaves no partial configuration.
	for _, f := range files {
		if _, err := os.Lstat(filepath.Join(dir, f.name)); err == nil {
			return fmt.Errorf("%s already exists: move it, or choose another directory", filepath.Join(dir, f.name))
		}
	}

	for _, f := range files {
		file, err := os.OpenFile(filepath.Join(dir, f.name), os.O_WRONLY|os.O_CREATE|os.O_EXCL, f.mode)
		if err != nil {
			return fmt.Errorf("write the configuration: %w", err)
		}
		_, err = file.WriteString(f.text)
		if err := errors.Join(err, file.Close()); err != nil {
			return fmt.Errorf("write the configuration: %w", err)
		}
	}
	return nil
}

// summarize prints the remarks: first those that need review, then one line for all routine ones, and one for the gains.
func summarize(w io.Writer, result *keepalived.Result) {
	printRemarks(w, result.Remarks, true, "Needs review:")
	printRemarks(w, result.Remarks, false, "Works as before:")

	routine := map[string]bool{}
	for _, r := range result.Remarks {
		routine[r.Topic()] = true
	}
	delete(routine, "")
	if len(routine) > 0 {
		fmt.Fprintln(w, "Not needed, and omitted:", strings.Join(slices.Sorted(maps.Keys(routine)), ", "))
	}
	if result.Gains != "" {
		fmt.Fprintf(w, "The defaults add %s.\n", result.Gains)
	}
}

// printRemarks prints the remarks that need review, or the others, below a title.
func printRemarks(w io.Writer, all []keepalived.Remark, todo bool, title string) {
	for _, r := range all {
		if r.Look != todo || r.Topic() != "" {
			continue
		}
		if title != "" {
			fmt.Fprintln(w, title)
			title = ""
		}
		fmt.Fprintln(w, "  "+spec.Printable(r.String()))
	}
}
