package config

import (
	"maps"
	"reflect"
	"slices"
)

// Changed returns the agent.hcl names of the settings that differ in other.
func (c Config) Changed(other Config) []string {
	var names []string
	compare := func(name string, same bool) {
		if !same {
			names = append(names, name)
		}
	}

	compare("listen", c.Listen == other.Listen)
	compare("name", c.Name == other.Name)
	compare("state_dir", c.StateDir == other.StateDir)
	compare("dataplane", c.Dataplane == other.Dataplane)
	compare("drift_policy", c.DriftPolicy == other.DriftPolicy)
	compare("on_stop", c.OnStop == other.OnStop)
	compare("resync_interval", c.ResyncInterval == other.ResyncInterval)
	compare("startup_hold", c.StartupHold == other.StartupHold)
	compare("link_up_hold", c.LinkUpHold == other.LinkUpHold)
	compare("address_lifetime", c.AddressLifetime == other.AddressLifetime)
	compare("witness", c.NoWitness == other.NoWitness)

	tls, otherTLS := or(c.TLS, TLS{}), or(other.TLS, TLS{})
	compare("tls.cert_file", tls.CertFile == otherTLS.CertFile)
	compare("tls.key_file", tls.KeyFile == otherTLS.KeyFile)
	compare("tls.client_ca_file", tls.ClientCAFile == otherTLS.ClientCAFile)
	compare("tls.minimum_version", tls.MinimumVersion == otherTLS.MinimumVersion)

	auth, otherAuth := or(c.Auth, Auth{}), or(other.Auth, Auth{})
	compare("auth.token_file", auth.TokenFile == otherAuth.TokenFile)
	compare("auth.clients", maps.Equal(auth.Clients, otherAuth.Clients))

	compare("scripts.directory", c.Scripts.Directory == other.Scripts.Directory)
	compare("scripts.user", c.Scripts.User == other.Scripts.User)
	compare("scripts.allow_inline", c.Scripts.AllowInline == other.Scripts.AllowInline)
	compare("scripts.cpu_time", c.Scripts.Limits.CPUTime == other.Scripts.Limits.CPUTime)
	compare("scripts.memory", c.Scripts.Limits.Memory == other.Scripts.Limits.Memory)
	compare("scripts.processes", c.Scripts.Limits.Processes == other.Scripts.Limits.Processes)

	programs := func(name string, setting func(Program) any) {
		compare("program."+name, reflect.DeepEqual(byPath(c.Programs, setting), byPath(other.Programs, setting)))
	}
	programs("user", func(p Program) any { return p.User })
	programs("capabilities", func(p Program) any { return p.Capabilities })
	programs("arguments", func(p Program) any { return p.Arguments })
	programs("allow", func(p Program) any { return p.Allow })
	programs("host_environment", func(p Program) any { return p.HostEnvironment })

	compare("tracked_files", slices.Equal(c.TrackedFiles, other.TrackedFiles))
	compare("metrics.listen", c.MetricsListen == other.MetricsListen)
	compare("partners.endpoints", maps.Equal(c.Partners.Endpoints, other.Partners.Endpoints))
	compare("partners.cert_file", c.Partners.CertFile == other.Partners.CertFile)
	compare("partners.ca_file", c.Partners.CAFile == other.Partners.CAFile)
	compare("partners.use_proxy", c.Partners.UseProxy == other.Partners.UseProxy)
	compare("limits.objects", c.Limits.Objects == other.Limits.Objects)
	compare("limits.connections", c.Limits.Connections == other.Limits.Connections)
	compare("log.level", c.Log.Level == other.Log.Level)
	compare("log.format", c.Log.Format == other.Log.Format)

	return names
}

// byPath returns a setting of each program.
func byPath(programs []Program, setting func(Program) any) map[string]any {
	all := map[string]any{}
	for _, p := range programs {
		all[p.Path] = setting(p)
	}
	return all
}

// Reloadable reports whether the named setting takes effect on reload. All others require a new process.
func Reloadable(name string) bool {
	return slices.Contains([]string{
		"drift_policy", "on_stop", "auth.clients", "program.user", "program.capabilities", "program.arguments",
		"program.allow", "program.host_environment", "tracked_files", "witness",
		"partners.endpoints", "partners.cert_file", "partners.ca_file", "partners.use_proxy", "limits.objects", "limits.connections", "log.level",
	}, name)
}

// TakesRestart reports whether changing the named setting requires a restart, because it must stay the same across an
// in-place upgrade.
func TakesRestart(name string) bool { return name == "state_dir" || name == "dataplane" }
