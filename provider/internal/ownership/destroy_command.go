package ownership

import (
	"os"
	"slices"
	"strings"
)

// IsDestroyCommand reports whether Terraform was started to destroy. It first makes an ordinary plan then, whose errors fail the
// destroy although it is never applied. Nothing in the plugin protocol marks that plan.
func IsDestroyCommand() bool {
	arguments := parentArguments()
	for _, variable := range []string{"TF_CLI_ARGS", "TF_CLI_ARGS_plan", "TF_CLI_ARGS_apply"} {
		arguments = append(arguments, strings.Fields(os.Getenv(variable))...)
	}
	return requestsDestroy(arguments)
}

// requestsDestroy takes the arguments without the program's name.
func requestsDestroy(arguments []string) bool {
	command := slices.IndexFunc(arguments, func(argument string) bool { return !strings.HasPrefix(argument, "-") })
	isFlag := func(argument string) bool {
		return slices.Contains([]string{"-destroy", "--destroy", "-destroy=true"}, argument)
	}

	isCommand := command >= 0 && arguments[command] == "destroy"
	return isCommand || slices.ContainsFunc(arguments, isFlag)
}
