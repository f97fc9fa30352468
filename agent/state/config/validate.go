package config

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Validate reports all errors that can be detected without opening files or sockets.
func (c Config) Validate() error {
	var v validation

	v.oneOf("dataplane", c.Dataplane, DataplaneKernel, DataplaneMemory)
	v.oneOf("drift_policy", c.DriftPolicy, DriftRepair, DriftReport)
	v.oneOf("on_stop", c.OnStop, OnStopKeep, OnStopRelease)
	v.oneOf("log.level", c.Log.Level, "debug", "info", "warn", "error")
	v.oneOf("log.format", c.Log.Format, "text", "json")
	if c.TLS != nil && c.TLS.MinimumVersion != "" {
		v.oneOf("tls.minimum_version", c.TLS.MinimumVersion, TLS13, TLS12)
	}

	v.checkAuth(c)
	if c.Name == "" || strings.ContainsAny(c.Name, " \t\r\n\"") {
		v.reject("name: %q is empty or contains whitespace or quotes", c.Name)
	}
	v.checkDurations(c)
	v.checkLimits(c.Limits)
	v.checkPaths(c)
	v.checkScriptLimits(c.Scripts)

	if err := c.validateListen(); err != nil {
		v.errs = append(v.errs, err)
	}
	v.checkPartners(c.Partners)
	v.checkMetricsListen(c.MetricsListen)

	return errors.Join(v.errs...)
}

// validation collects the errors of a configuration, in the order in which they are reported.
type validation struct{ errs []error }

func (v *validation) reject(format string, args ...any) {
	v.errs = append(v.errs, fmt.Errorf(format, args...))
}

func (v *validation) oneOf(key, value string, allowed ...string) {
	if !slices.Contains(allowed, value) {
		v.reject("%s: %q is not known: use %s", key, value, strings.Join(quoted(allowed), " or "))
	}
}

func (v *validation) checkAuth(c Config) {
	if c.Auth == nil {
		return
	}

	for _, name := range slices.Sorted(maps.Keys(c.Auth.Clients)) {
		v.oneOf(fmt.Sprintf("auth.clients[%q]", name), c.Auth.Clients[name], ScopeRead, ScopeWrite)
	}
	if c.Auth.Clients != nil && !c.hasClientCA() {
		v.reject("auth.clients: client certificates require tls.client_ca_file: add it, or use token_file")
	}
	if c.Auth.Clients == nil && c.Auth.TokenFile == "" {
		v.reject("auth: no client could authenticate: add token_file = \"/etc/lvs-agent/tokens\"")
	}
}

func (c Config) hasClientCA() bool { return c.TLS != nil && c.TLS.ClientCAFile != "" }

func (v *validation) checkDurations(c Config) {
	if c.ResyncInterval < time.Second {
		v.reject("resync_interval: %s is too short: use 1s or more", c.ResyncInterval)
	}
	v.checkHold("startup_hold", c.StartupHold)
	v.checkHold("link_up_hold", c.LinkUpHold)
	if d := c.AddressLifetime; d != 0 && !isWholeSecondsBetween(d, minAddressLifetime, maxAddressLifetime) {
		v.reject("address_lifetime: %s is out of range: use 5s to 1h in whole seconds, or 0s for VIPs that never expire", d)
	}
}

func (v *validation) checkHold(key string, d time.Duration) {
	if d < 0 || d > maxHold {
		v.reject("%s: %s is out of range: use 0s to %s", key, d, maxHold)
	}
}

func isWholeSecondsBetween(d, shortest, longest time.Duration) bool {
	return shortest <= d && d <= longest && d%time.Second == 0
}

func (v *validation) checkLimits(l Limits) {
	if l.Objects < 1 {
		v.reject("limits.objects: %d is out of range: use 1 or more", l.Objects)
	}
	if l.Connections < minConnections {
		v.reject("limits.connections: %d is out of range: use %d or more", l.Connections, minConnections)
	}
}

func (v *validation) checkPaths(c Config) {
	if !filepath.IsAbs(c.StateDir) {
		v.reject("state_dir: %q is not an absolute path", c.StateDir)
	}
	if !filepath.IsAbs(c.Scripts.Directory) {
		v.reject("scripts.directory: %q is not an absolute path", c.Scripts.Directory)
	}
	for _, file := range c.TrackedFiles {
		if err := spec.ValidateTrackedFile(file); err != nil {
			v.reject("tracked_files: %w", err)
		}
	}
}

func (v *validation) checkScriptLimits(s Scripts) {
	if d := s.Limits.CPUTime; !isWholeSecondsBetween(d, minScriptCPUTime, maxScriptCPUTime) {
		v.reject("scripts.cpu_time: %s is out of range: use %s to %s, in whole seconds", d, minScriptCPUTime, maxScriptCPUTime)
	}
	if n := s.Limits.Memory; n < minScriptMemory || n > maxScriptMemory {
		v.reject("scripts.memory: %q is out of range: use 16MiB to 1024GiB", *s.Memory)
	}
	if n := s.Limits.Processes; n < minProcesses || n > maxProcesses {
		v.reject("scripts.processes: %d is out of range: use %d to %d", n, minProcesses, maxProcesses)
	}
}

func (v *validation) checkPartners(p Partners) {
	for _, wrong := range spec.Partners(p.Endpoints).Validate() {
		v.reject("partners.endpoints: %s", wrong.Detail)
	}
	for _, name := range slices.Sorted(maps.Keys(p.Endpoints)) {
		if err := client.CheckEndpoint(p.Endpoints[name]); err != nil {
			v.reject("partners.endpoints[%q]: %w", name, err)
		}
	}
}

func (v *validation) checkMetricsListen(address string) {
	if address == "" {
		return
	}

	host, err := hostPort(address)
	switch {
	case err != nil:
		v.reject("metrics.listen: %w", err)
	case isWildcard(host):
		portSuffix := address[strings.LastIndexByte(address, ':'):]
		v.reject("metrics.listen: %s is a wildcard address, and this listener requires no token: use a specific address, such as 127.0.0.1%s",
			address, portSuffix)
	}
}

// validateListen rejects a listener that is exposed to the network without authentication or encryption.
func (c Config) validateListen() error {
	if path, unix := c.UnixSocket(); unix {
		if !filepath.IsAbs(path) {
			return fmt.Errorf("listen: %q: a unix socket is written unix:///run/lvs-agent/agent.sock", c.Listen)
		}
		return nil
	}

	host, err := hostPort(c.Listen)
	if err != nil {
		return fmt.Errorf("listen: %w", err)
	}
	if loopback(host) {
		return nil
	}

	var missing []string
	if c.TLS == nil {
		missing = append(missing, "tls {\n    cert_file = \"/etc/lvs-agent/server.pem\"\n    key_file  = \"/etc/lvs-agent/server-key.pem\"\n  }")
	}
	if !c.authenticates() {
		missing = append(missing, `auth { token_file = "/etc/lvs-agent/tokens" }`)
	}
	if len(missing) == 0 {
		return nil
	}

	protection := "authentication"
	if c.TLS == nil {
		protection = "TLS"
	}
	return fmt.Errorf("listen: %s is reachable from the network, and without %s any client could take control of the director: "+
		"add\n  %s\nor listen on unix:///run/lvs-agent/agent.sock",
		c.Listen, protection, strings.Join(missing, "\n  "))
}

func quoted(words []string) []string {
	q := make([]string, len(words))
	for i, w := range words {
		q[i] = strconv.Quote(w)
	}
	return q
}
