package sandbox

import (
	"os"
	"os/exec"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// start starts the requested program with its limits. It is only called in jobs, whose thread outlives the program.
func (r request) start(files []*os.File) (process *os.Process, err error) {
	limits, err := r.Limits.rlimits(r.Run)
	if err != nil {
		return nil, err
	}

	err = r.orWithShell(func(r request) (err error) {
		process, err = rawsys.Start(rawsys.Program{
			Path:        r.File,
			Arguments:   r.Line,
			Environment: r.environment(),
			Files:       files,
			Limits:      limits,
		})
		return err
	})
	return process, err
}

// environment returns the program's variables. The last value of a name counts, so a grant can replace searchPath.
func (r request) environment() []string {
	variables := []string{searchPath}
	for _, variable := range r.Environment {
		name, _, _ := strings.Cut(variable, "=")
		variables = slices.DeleteFunc(variables, func(earlier string) bool { return strings.HasPrefix(earlier, name+"=") })
		variables = append(variables, variable)
	}
	return variables
}

// openInput returns the program's standard input.
func (r request) openInput() (*os.File, error) {
	if r.Input == nil {
		return os.Open(os.DevNull)
	}

	reader, writer, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	go func() {
		_, _ = writer.Write(r.Input) // it fails if the program exits without reading it all
		_ = writer.Close()
	}()
	return reader, nil
}

// reap waits for a program, and returns an error as exec.Cmd.Wait does.
func reap(process *os.Process) error {
	state, err := process.Wait()
	if err == nil && !state.Success() {
		return &exec.ExitError{ProcessState: state}
	}
	return err
}
