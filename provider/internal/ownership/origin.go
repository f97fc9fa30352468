package ownership

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// NewOrigin identifies this provider instance, the Terraform process that started it, and its workspace. A part that
// cannot be read stays empty, which only makes the origin less specific.
func NewOrigin() client.Origin {
	directory, _ := os.Getwd()
	data, ok := os.LookupEnv("TF_DATA_DIR")
	if !ok {
		data = ".terraform"
	}
	selected, _ := os.ReadFile(filepath.Join(data, "environment"))
	workspace := shortHash(directory, data, os.Getenv("TF_WORKSPACE"), string(selected))

	// The host name and the process ID repeat in each new container.
	host, _ := os.Hostname()
	run := shortHash(workspace, host, strconv.Itoa(os.Getppid()), parentStart())

	return client.Origin{Replan: rand.Text(), Workspace: workspace, Run: run}
}

// OriginOf identifies a new provider instance in a named workspace and run.
func OriginOf(workspace, run string) client.Origin {
	return client.Origin{Replan: rand.Text(), Workspace: shortHash(workspace), Run: shortHash(workspace, run)}
}

// NamedRun returns the run ID that a plan and its apply share because they have the same plan_id. It does not depend on
// the workspace, since a saved plan may be applied in another directory.
func NamedRun(planID string) string { return spec.NamedRunPrefix + shortHash(planID) }
