package report

import (
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/listener"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/lineage"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// warningInterval is how often the agent looks for warnings to log, and warningRepeat when it logs one again.
const (
	warningInterval = time.Minute
	warningRepeat   = 24 * time.Hour
)

// Audience is who may see a warning. Each audience also sees the warnings of those before it.
type Audience int

// The audiences.
const (
	Public   Audience = iota // /readyz, without authentication
	Local                    // systemctl status, which every local user can run
	Operator                 // the status and the log
)

// warningSources lists everything that warns about the agent itself.
var warningSources = []struct {
	audience Audience
	collect  func(*Reporter) spec.Warnings
}{
	{Public, (*Reporter).storeWarnings},
	{Public, (*Reporter).listenerWarnings},
	{Public, (*Reporter).certificateWarnings},
	{Local, (*Reporter).accessWarnings},
	{Local, (*Reporter).exposedKeyWarnings},
	{Operator, (*Reporter).caKeyWarnings},
	{Operator, (*Reporter).ProgramWarnings},
	{Operator, (*Reporter).anycastWarnings},
	{Operator, (*Reporter).connectionSyncWarnings},
	{Operator, (*Reporter).derivedSyncWarnings},
	{Operator, (*Reporter).staleWarnings},
	{Operator, (*Reporter).hookWarnings},
	{Operator, (*Reporter).webhookCAWarnings},
	{Operator, (*Reporter).scriptWarnings},
	{Operator, (*Reporter).flappingWarnings},
	{Operator, (*Reporter).networkWarnings},
	{Operator, (*Reporter).lossWarnings},
	{Operator, (*Reporter).lineageWarnings},
	{Operator, (*Reporter).takeoverWarnings},
	{Operator, (*Reporter).drainWarnings},
	{Operator, (*Reporter).shutdownUnitWarnings},
	{Operator, (*Reporter).sharedVIPWarnings},
	{Operator, (*Reporter).referenceWarnings},
	{Operator, (*Reporter).keepalivedWarnings},
}

// Warnings runs only the sources that an audience may see, so that unauthenticated requests stay cheap.
func (r *Reporter) Warnings(to Audience) (all spec.Warnings) {
	for _, source := range warningSources {
		if source.audience <= to {
			all = append(all, source.collect(r)...)
		}
	}
	return all
}

func (r *Reporter) storeWarnings() spec.Warnings {
	if err := r.Store.Unwritable(); err != nil {
		return spec.Warnings{{Code: spec.WarningStateUnwritable, Message: "no change can be stored: " + err.Error()}}
	}
	return nil
}

func (r *Reporter) takeoverWarnings() spec.Warnings { return r.Probation.Warnings() }

func (r *Reporter) lossWarnings() spec.Warnings { return r.Witness.LossWarnings() }

func (r *Reporter) hookWarnings() spec.Warnings { return r.Hooks.Warnings() }

func (r *Reporter) drainWarnings() spec.Warnings { return r.Drains.Warnings() }

func (r *Reporter) shutdownUnitWarnings() spec.Warnings { return r.ShutdownUnit.Warnings() }

func (r *Reporter) keepalivedWarnings() spec.Warnings { return r.Host.Keepalived.Warnings() }

func (r *Reporter) sharedVIPWarnings() (all spec.Warnings) {
	for _, m := range r.Store.Desired().SharedVIPs() {
		all = append(all, spec.Warning{
			Code: spec.WarningVIPShared, Object: spec.Subject{Name: m.Address.String()},
			Message: fmt.Sprintf("%s is in both %s %q and %s %q, so two directors may hold it", m.Address, m.From.Kind, m.From.Name, m.To.Kind, m.To.Name),
			Fix:     "unless an apply is moving it now, complete or revert the move, and apply again",
		})
	}
	return all
}

func (r *Reporter) certificateWarnings() spec.Warnings {
	return spec.CertificateWarnings(listener.Certificates(r.Config), time.Now())
}

// caKeyWarnings warns if the agent can read the CA's key, which it does not need.
func (r *Reporter) caKeyWarnings() spec.Warnings {
	files := listener.TLSFiles(r.Config)
	if files.ClientCA == "" {
		return nil
	}

	key := filepath.Join(filepath.Dir(files.ClientCA), peers.CAKeyFile)
	if unix.Access(key, unix.R_OK) != nil {
		return nil
	}

	fix := "keep it on another host"
	if os.Geteuid() != 0 {
		fix = spec.FixByRunning(fix+", or run", "chown root: "+key)
	}
	return spec.Warnings{{
		Code: spec.WarningCAKeyReadable, Object: spec.Subject{Name: key}, Fix: fix,
		Message: fmt.Sprintf("the agent can read %s: an attacker who compromised the agent could sign certificates for all directors", key),
	}}
}

// exposedKeyWarnings returns a warning for each file that the unit should hide from the service but no longer does. A
// hidden file appears empty.
func (*Reporter) exposedKeyWarnings() (all spec.Warnings) {
	for _, path := range filepath.SplitList(os.Getenv("LVS_HIDDEN_FILES")) {
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			all = append(all, spec.Warning{
				Code: spec.WarningKeyExposed, Object: spec.Subject{Name: path},
				Message: path + " is visible to programs that the service runs as root", Fix: spec.FixByRunning("run", "lvs-agent hide-keys"),
				Step: spec.Repair("lvs-agent hide-keys"),
			})
		}
	}
	return all
}

// LogWarnings logs each warning in the director's status, at most once a day. In between, it logs the rulings on its VIPs.
func (r *Reporter) LogWarnings(ctx context.Context) {
	logged, rulings := map[spec.Warning]time.Time{}, loggedRulings{}
	for {
		maps.DeleteFunc(logged, func(_ spec.Warning, at time.Time) bool { return time.Since(at) >= warningRepeat })

		// Listing the processes is too expensive for every status.
		unchecked := r.Host.Keepalived.Survey(r.Store.Desired())

		// Omit the status of the virtual servers: reading the IPVS table is expensive.
		all := r.director(ctx, spec.EventsStatus{}, spec.IPVSStatus{}, nil).WarningDetails
		all = slices.Concat(all, unchecked, r.firewallWarnings())
		for name := range r.Store.Desired().VirtualServers {
			for _, w := range r.Checker.Warnings(name) {
				all = append(all, w.Qualified())
			}
		}

		for _, w := range all {
			if _, recent := logged[w]; !recent {
				logged[w] = time.Now()
				r.LogWarning(w)
			}
		}

		if !r.logRulingsUntil(ctx, housekeeping.Next(warningInterval), rulings) {
			return
		}
	}
}

// LogWarning logs one warning.
func (r *Reporter) LogWarning(w spec.Warning) { r.Log.Warn(w.String(), "code", string(w.Code)) }

func (r *Reporter) listenerWarnings() spec.Warnings { return r.Listeners.ClosedWarnings() }
func (r *Reporter) scriptWarnings() spec.Warnings   { return r.Checker.ScriptWarnings() }
func (r *Reporter) anycastWarnings() spec.Warnings  { return r.Announcer.Warnings() }

func (r *Reporter) lineageWarnings() spec.Warnings {
	return lineage.Warnings(r.Store.Desired(), r.Checker.ReplicationFailure)
}

func (r *Reporter) accessWarnings() (all spec.Warnings) {
	if failure := r.LoadFailure.Load(); failure != nil {
		all = append(all, spec.Warning{Code: spec.WarningReloadFailed, Message: strings.ReplaceAll((*failure).Error(), "\n", "; ")})
	}
	return append(all, r.Listeners.AccessWarnings()...)
}

// ProgramWarnings returns the program blocks that cannot work.
func (r *Reporter) ProgramWarnings() (all spec.Warnings) {
	for _, err := range r.Host.GrantErrors() {
		all = append(all, spec.Warning{Code: spec.WarningProgramUnusable, Message: err.Error()})
	}
	return all
}
