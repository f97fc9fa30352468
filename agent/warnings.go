package agent

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// authorityKey is the name of the CA's key, which lvs-agent init writes beside the CA's certificate.
const authorityKey = "ca-key.pem"

// warningInterval is how often the agent looks for warnings to log, and warningRepeat when it logs one again.
const (
	warningInterval = time.Minute
	warningRepeat   = 24 * time.Hour
)

// Warnings returns problems that do not stop the director, each with its remedy.
func (a *Agent) Warnings() []string {
	return slices.Concat(a.publicWarnings(), a.accessWarnings(), exposedKeyWarnings())
}

// publicWarnings returns the warnings that /readyz shows without authentication.
func (a *Agent) publicWarnings() (all []string) {
	if err := a.store.Unwritable(); err != nil {
		all = append(all, "no change can be stored: "+err.Error())
	}
	for _, l := range a.listeners {
		if err := l.closed(); err != nil {
			all = append(all, err.Error())
		}
	}
	return append(all, a.certificateWarnings()...)
}

// certificateWarnings returns warnings of certificates that expire soon.
func (a *Agent) certificateWarnings() (all []string) {
	for _, c := range tlsFiles(a.config).Certificates() {
		if warning := c.Warning(time.Now()); warning != "" {
			all = append(all, warning)
		}
	}
	return all
}

// authorityWarnings returns a warning if the agent could read the key of the CA, which it does not need. Only
// authenticated clients see it.
func (a *Agent) authorityWarnings() []string {
	files := tlsFiles(a.config)
	if files.ClientCA == "" {
		return nil
	}
	key := filepath.Join(filepath.Dir(files.ClientCA), authorityKey)
	if unix.Access(key, unix.R_OK) != nil {
		return nil
	}
	remedy := "keep it on another machine"
	if os.Geteuid() != 0 {
		remedy = "chown root: " + key + ", or " + remedy
	}
	return []string{fmt.Sprintf("the agent can read %s: whoever took it over could sign certificates for all directors: %s", key, remedy)}
}

// exposedKeyWarnings returns a warning for each file that the unit should hide from the service but no longer does. A
// hidden file appears empty.
func exposedKeyWarnings() (all []string) {
	for _, path := range filepath.SplitList(os.Getenv("LVS_HIDDEN_FILES")) {
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			all = append(all, path+" is visible to programs that the service runs as root: run lvs-agent hide-keys")
		}
	}
	return all
}

// addMachineWarnings adds to a status what is wrong with this machine for what the director is to do.
func (a *Agent) addMachineWarnings(s *spec.Status) {
	interfaces := a.addLoopWarnings(s)
	if interfaces == nil {
		return
	}
	with := *s
	with.Facts.Interfaces = interfaces
	s.Warnings = append(s.Warnings,
		doctor.Warnings(&doctor.Director{Desired: a.store.Desired(), Status: with, StateDir: a.config.StateDir})...)
}

// logWarnings logs the warnings of certificates, keys and programs, each once a day. Listeners log their own errors.
func (a *Agent) logWarnings(ctx context.Context) {
	logged := map[string]time.Time{}
	for {
		for _, warning := range slices.Concat(a.certificateWarnings(), a.authorityWarnings(), a.programWarnings()) {
			if time.Since(logged[warning]) >= warningRepeat {
				logged[warning] = time.Now()
				a.log.Warn(warning)
			}
		}
		if !sleep(ctx, warningInterval) {
			return
		}
	}
}
