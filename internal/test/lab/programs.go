package lab

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// programsVariable is the environment variable with the directory of the built programs.
const programsVariable = "LVS_LAB_PROGRAMS"

// BuildPrograms builds the provider and the agent from the tree at root, into a subdirectory of bin/, with the given go
// build flags. Call it in TestMain before Main: inside the guest it only finds what was built outside, because a compiler
// there takes minutes. Without flags it also accepts programs that LVS_LAB_PROGRAMS names.
func BuildPrograms(root, dir string, flags ...string) error {
	if os.Getenv(programsVariable) != "" && (len(flags) == 0 || os.Getenv(guestVariable) != "") {
		return nil
	}
	root, err := filepath.Abs(root)
	if err != nil {
		return err
	}
	bin := filepath.Join(root, "bin", dir)
	arguments := slices.Concat([]string{"build"}, flags,
		[]string{"-o", bin + string(filepath.Separator), ".", "./agent/cmd/lvs-agent"})
	cmd := exec.Command("go", arguments...)
	cmd.Dir = root
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("build the programs: %w\n%s", err, output)
	}
	return os.Setenv(programsVariable, bin)
}

// Program returns the path of what BuildPrograms built: terraform-provider-lvs or lvs-agent.
func Program(name string) string { return filepath.Join(os.Getenv(programsVariable), name) }
