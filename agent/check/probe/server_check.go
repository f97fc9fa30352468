package probe

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ServerCheck is the health check of a real server. All probes in it have to succeed.
type ServerCheck struct {
	Server spec.ServerKey
	TCP    *spec.TCPCheck
	HTTP   *spec.HTTPCheck
	DNS    *spec.DNSCheck
	GRPC   *spec.GRPCCheck
	SMTP   *spec.SMTPCheck
	UDP    *spec.UDPCheck
	Ping   *spec.PingCheck

	PostgreSQL, MySQL, Redis *spec.DatabaseCheck

	Script *ServerScript
	// Source and FirewallMark are those of spec.HealthCheck. Scripts ignore them.
	Source       string
	FirewallMark int64
	// VIP is set if the server must also respond on the VIP.
	VIP spec.VIPPath
}

// NewServerCheck returns the probes of a health check, with its script resolved.
func NewServerCheck(v *spec.HealthCheck, scripts map[string]spec.CheckScript) *ServerCheck {
	check := checkOfProbes(v.Probes)
	check.Source, check.FirewallMark = v.Source, v.FirewallMark
	if v.Script != nil {
		script := scripts[v.Script.Name]
		check.Script = &ServerScript{
			Name:          v.Script.Name,
			Command:       script.Command,
			Content:       script.Content,
			Processes:     script.Processes,
			File:          script.File,
			Unit:          script.Unit,
			Probes:        script.Probes,
			DynamicWeight: v.Script.DynamicWeight,
		}
	}
	return &check
}

func checkOfProbes(p spec.Probes) ServerCheck {
	return ServerCheck{
		TCP: p.TCP, HTTP: p.HTTP, DNS: p.DNS, GRPC: p.GRPC, SMTP: p.SMTP, UDP: p.UDP, Ping: p.Ping,
		PostgreSQL: p.PostgreSQL, MySQL: p.MySQL, Redis: p.Redis,
	}
}

// onlyConnects reports whether the check is only a TCP connection.
func (c ServerCheck) onlyConnects() bool {
	if c.TCP == nil || c.TCP.Send != "" || c.TCP.Expect != "" {
		return false
	}

	onlyTCP := ServerCheck{Server: c.Server, TCP: c.TCP, Source: c.Source, FirewallMark: c.FirewallMark}
	return c == onlyTCP
}

// ServerScript is the check script of a health check.
type ServerScript struct {
	Name string
	// The next fields are those of the script, or empty if it does not exist.
	Command   []string
	Content   string
	Processes spec.Processes
	File      string
	Unit      string
	Probes    spec.Probes
	// DynamicWeight is that of spec.ScriptCheck.
	DynamicWeight bool
}

// Missing reports whether the script does not exist.
func (s *ServerScript) Missing() bool {
	runsProgram := len(s.Command) > 0 || s.Content != ""
	watchesHost := s.Processes.Process != "" || s.File != "" || s.Unit != ""
	return !runsProgram && !watchesHost && !s.Probes.HasProbes()
}

// Spec returns what the script does, without its timing.
func (s *ServerScript) Spec() spec.CheckScript {
	return spec.CheckScript{Command: s.Command, Content: s.Content, Processes: s.Processes, File: s.File, Unit: s.Unit, Probes: s.Probes}
}
