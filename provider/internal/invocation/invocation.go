// Package invocation describes the command that started the provider. The plugin protocol does not tell a validation which
// program runs it, or that it precedes a destroy. The package must not depend on the rest of the provider.
package invocation

import (
	"debug/buildinfo"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
)

// Program is a program that runs providers.
type Program int

// The programs that the provider recognizes.
const (
	UnknownProgram Program = iota
	Terraform
	OpenTofu
)

// Command is a command of Terraform or OpenTofu. The zero value is one about which nothing is known.
type Command struct {
	Program Program
	// Destroys is set for a destroy, and for a plan or apply with -destroy.
	Destroys bool
	// OnlyTries is set for refresh, which applies no plan, and for test, which ends with a destroy.
	OnlyTries bool
	// RefreshesMinimally is set by -minimal-refresh, with which Terraform refreshes only the resources that it updates or replaces.
	RefreshesMinimally bool
}

// Parent returns the command of the parent process, as far as the operating system reveals it.
func Parent() Command {
	executable, arguments := parentProcess()
	subcommand, _ := splitArguments(arguments)

	return Command{
		Program:   programOf(executable),
		Destroys:  destroys(arguments, os.Getenv),
		OnlyTries: subcommand == "refresh" || subcommand == "test",

		RefreshesMinimally: enables("minimal-refresh", arguments, os.Getenv),
	}
}

// splitArguments drops the global options, such as -chdir, which precede the subcommand.
func splitArguments(arguments []string) (subcommand string, options []string) {
	at := slices.IndexFunc(arguments, func(argument string) bool { return !strings.HasPrefix(argument, "-") })
	if at < 0 {
		return "", nil
	}
	return arguments[at], arguments[at+1:]
}

// programOf prefers the executable's Go module to its name, because OpenTofu is often installed under the name terraform.
func programOf(executable string) Program {
	if info, err := buildinfo.ReadFile(executable); err == nil {
		switch info.Main.Path {
		case "github.com/hashicorp/terraform":
			return Terraform
		case "github.com/opentofu/opentofu":
			return OpenTofu
		}
	}

	// Some distributions, such as conda-forge, have executables without readable build information.
	target, _ := filepath.EvalSymlinks(executable)
	switch name := filepath.Base(target); {
	case strings.Contains(name, "tofu"):
		return OpenTofu
	case strings.HasPrefix(name, "terraform"):
		return Terraform
	}
	return UnknownProgram
}

// destroys reports whether the arguments after the program's name, with those from the environment, request a destroy.
func destroys(arguments []string, getenv func(string) string) bool {
	subcommand, _ := splitArguments(arguments)
	return subcommand == "destroy" || enables("destroy", arguments, getenv)
}

// enables reports whether those arguments turn a Boolean option on.
func enables(flag string, arguments []string, getenv func(string) string) bool {
	subcommand, own := splitArguments(arguments)

	// The last option wins, and the command line follows the environment.
	options := slices.Concat(strings.Fields(getenv("TF_CLI_ARGS_"+subcommand)), strings.Fields(getenv("TF_CLI_ARGS")), own)
	for _, option := range slices.Backward(options) {
		if name, value, hasValue := strings.Cut(option, "="); name == "-"+flag || name == "--"+flag {
			enabled, _ := strconv.ParseBool(value)
			return enabled || !hasValue
		}
	}
	return false
}
