package host

import (
	"cmp"
	"fmt"
	"net/url"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
)

// runtimeDir holds the files that must not survive a reboot, unless the service manager names another directory
// (RuntimeDirectory= in systemd.exec).
const runtimeDir = "/run/lvs-agent"

// openTimestamps opens the file of timestamps that must survive a killed agent. Each state directory has its own, because a
// host can run several agents in separate network namespaces.
func openTimestamps(c config.Config) (*vrrp.Timestamps, error) {
	dir := cmp.Or(os.Getenv("RUNTIME_DIRECTORY"), runtimeDir)
	state, err := filepath.Abs(c.StateDir)
	if err != nil {
		return nil, err
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}

	timestamps, err := vrrp.OpenTimestamps(filepath.Join(dir, url.PathEscape(state)+".traces"))
	if err != nil {
		return nil, fmt.Errorf("keep timestamps for the next agent: %w", err)
	}
	return timestamps, nil
}
