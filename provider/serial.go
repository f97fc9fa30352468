package provider

import (
	"os"
	"slices"
	"strconv"
	"strings"
)

// terraformArguments returns the arguments of the process that started the provider, or nil on a platform without /proc. The
// plugin protocol does not pass them.
func terraformArguments() []string {
	commandLine, _ := os.ReadFile("/proc/" + strconv.Itoa(os.Getppid()) + "/cmdline")
	return strings.Split(string(commandLine), "\x00")[1:]
}

// plansSerially reports whether Terraform may hold back a new resource while the provider waits for it. A wrong result affects
// only the wording of warnings: see docs/decisions/plans.md.
func plansSerially(arguments []string, lookupEnv func(string) (string, bool)) bool {
	var command string
	if i := slices.IndexFunc(arguments, func(a string) bool { return !strings.HasPrefix(a, "-") }); i >= 0 {
		command = arguments[i]
	}

	// The last value of an option counts, and Terraform puts those of the environment first.
	forAll, _ := lookupEnv("TF_CLI_ARGS")
	forCommand, _ := lookupEnv("TF_CLI_ARGS_" + command)
	arguments = slices.Concat(strings.Fields(forAll), strings.Fields(forCommand), arguments)

	serial, destroys := false, command == "destroy"
	for i, argument := range arguments {
		option, value, hasValue := strings.Cut(argument, "=")

		switch option {
		case "-parallelism", "--parallelism":
			if !hasValue && i+1 < len(arguments) {
				value = arguments[i+1]
			}
			serial = value == "1"
		case "-destroy", "--destroy":
			destroys = value != "false"
		}
	}

	// A destroy plan has no new resources.
	return serial && !destroys
}
