package agent

import (
	"context"
	"fmt"
	"maps"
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

// audience is who may see a warning. Each audience also sees the warnings of those before it.
type audience int

const (
	audiencePublic   audience = iota // /readyz, without authentication
	audienceLocal                    // systemctl status, which every local user can run
	audienceOperator                 // the status and the log
)

// warningSources lists everything that warns about the agent itself.
var warningSources = []struct {
	audience audience
	collect  func(*Agent) spec.Warnings
}{
	{audiencePublic, (*Agent).storeWarnings},
	{audiencePublic, (*Agent).listenerWarnings},
	{audiencePublic, (*Agent).certificateWarnings},
	{audienceLocal, (*Agent).accessWarnings},
	{audienceLocal, (*Agent).exposedKeyWarnings},
	{audienceOperator, (*Agent).caKeyWarnings},
	{audienceOperator, (*Agent).programWarnings},
	{audienceOperator, (*Agent).anycastWarnings},
	{audienceOperator, (*Agent).connectionSyncWarnings},
	{audienceOperator, (*Agent).staleWarnings},
	{audienceOperator, (*Agent).hookWarnings},
	{audienceOperator, (*Agent).sharedVIPWarnings},
}

// warningsFor runs only the sources that an audience may see, so that unauthenticated requests stay cheap.
func (a *Agent) warningsFor(to audience) (all spec.Warnings) {
	for _, source := range warningSources {
		if source.audience <= to {
			all = append(all, source.collect(a)...)
		}
	}
	return all
}

// Warnings returns the warnings that any local user may see, as text. Status has all of them, with their codes.
func (a *Agent) Warnings() []string { return a.warningsFor(audienceLocal).Strings() }

func (a *Agent) publicWarnings() []string { return a.warningsFor(audiencePublic).Strings() }

// addWarnings completes a status with the warnings about the agent, its host and its virtual servers.
func (a *Agent) addWarnings(s *spec.Status) {
	all := a.warningsFor(audienceOperator)
	if interfaces := a.addLoopWarnings(s); interfaces != nil {
		a.markMissingAddresses(s, interfaces)
		host := doctor.Director{Desired: a.store.Desired(), Status: *s, StateDir: a.config.StateDir}
		host.Status.Facts.Interfaces = interfaces
		if a.plane.realKernel {
			all = append(all, doctor.HostWarnings(&host)...)
		}
	}
	s.WarningFields = all.Fields()
}

// addCheckWarnings adds the warnings about their health checks to virtual servers.
func (a *Agent) addCheckWarnings(services map[string]spec.VirtualServerStatus) {
	for name, service := range services {
		if warnings := a.checker.Warnings(name); len(warnings) > 0 {
			service.WarningFields = slices.Concat(service.WarningDetails, warnings).Fields()
			services[name] = service
		}
	}
}

func (a *Agent) storeWarnings() spec.Warnings {
	if err := a.store.Unwritable(); err != nil {
		return spec.Warnings{{Code: spec.WarningStateUnwritable, Message: "no change can be stored: " + err.Error()}}
	}
	return nil
}

func (a *Agent) sharedVIPWarnings() (all spec.Warnings) {
	for _, m := range a.store.Desired().SharedVIPs() {
		all = append(all, spec.Warning{
			Code: spec.WarningVIPShared, Object: spec.Subject{Name: m.Address.String()},
			Message: fmt.Sprintf("%s is in both %s %q and %s %q, so two directors may hold it", m.Address, m.From.Kind, m.From.Name, m.To.Kind, m.To.Name),
			Fix:     "unless an apply is moving it now, complete or revert the move, and apply again",
		})
	}
	return all
}

func (a *Agent) listenerWarnings() (all spec.Warnings) {
	for _, l := range a.listeners {
		if err := l.closed(); err != nil {
			all = append(all, spec.Warning{Code: spec.WarningListenerClosed, Object: spec.Subject{Name: l.address}, Message: err.Error()})
		}
	}
	return all
}

func (a *Agent) certificateWarnings() spec.Warnings {
	return spec.CertificateWarnings(tlsFiles(a.config).Certificates(), time.Now())
}

// caKeyWarnings warns if the agent can read the CA's key, which it does not need.
func (a *Agent) caKeyWarnings() spec.Warnings {
	files := tlsFiles(a.config)
	if files.ClientCA == "" {
		return nil
	}
	key := filepath.Join(filepath.Dir(files.ClientCA), authorityKey)
	if unix.Access(key, unix.R_OK) != nil {
		return nil
	}
	fix := "keep it on another host"
	if os.Geteuid() != 0 {
		fix = "chown root: " + key + ", or " + fix
	}
	return spec.Warnings{{
		Code: spec.WarningCAKeyReadable, Object: spec.Subject{Name: key}, Fix: fix,
		Message: fmt.Sprintf("the agent can read %s: an attacker who compromised the agent could sign certificates for all directors", key),
	}}
}

// exposedKeyWarnings returns a warning for each file that the unit should hide from the service but no longer does. A
// hidden file appears empty.
func (*Agent) exposedKeyWarnings() (all spec.Warnings) {
	for _, path := range filepath.SplitList(os.Getenv("LVS_HIDDEN_FILES")) {
		if info, err := os.Stat(path); err == nil && info.Size() > 0 {
			all = append(all, spec.Warning{
				Code: spec.WarningKeyExposed, Object: spec.Subject{Name: path},
				Message: path + " is visible to programs that the service runs as root", Fix: "run lvs-agent hide-keys",
			})
		}
	}
	return all
}

// logWarnings logs each warning in the director's status, at most once a day.
func (a *Agent) logWarnings(ctx context.Context) {
	logged := map[spec.Warning]time.Time{}
	for {
		maps.DeleteFunc(logged, func(_ spec.Warning, at time.Time) bool { return time.Since(at) >= warningRepeat })
		// Omit the status of the virtual servers: reading the IPVS table is expensive.
		all := a.status(ctx, spec.EventsStatus{}, nil, spec.IPVSStatus{}, nil).WarningDetails
		all = append(all, a.firewallWarnings()...)
		for name := range a.store.Desired().VirtualServers {
			for _, w := range a.checker.Warnings(name) {
				all = append(all, w.Qualified())
			}
		}
		for _, w := range all {
			if _, recent := logged[w]; !recent {
				logged[w] = time.Now()
				a.logWarning(w)
			}
		}
		if !sleep(ctx, warningInterval) {
			return
		}
	}
}

func (a *Agent) logWarning(w spec.Warning) { a.log.Warn(w.String(), "code", string(w.Code)) }
