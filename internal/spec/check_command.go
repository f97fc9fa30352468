package spec

import (
	"cmp"
	"net/http"
	"net/netip"
	"path"
)

// This file has the commands that show why a check fails. They only read, and contain no secret.

// InspectCommand returns the unit's log, the check's own request, or the like. A program is not repeated, because it would run
// as root and outside its sandbox. The agent logs its results.
func (v *CheckScript) InspectCommand() string {
	switch {
	case v.Unit != "":
		return ShellCommand("journalctl", "-u", v.Unit, "-n", "50")
	case v.Process != "":
		return ShellCommand("journalctl", "-t", path.Base(v.Process), "-t", "systemd", "-n", "50")
	case v.File != "":
		return ShellCommand("stat", v.File)
	}
	return v.probeCommand(netip.AddrPortFrom(LocalAddress(), 0))
}

// InspectCommand returns the command for a real server.
func (v *HealthCheck) InspectCommand(server netip.AddrPort) string {
	if v.RequiresVIP() {
		return DoctorCommand // no standard tool probes the VIP on one server
	}
	return v.probeCommand(server)
}

// probeCommand returns a command that repeats a probe of a server, or shows whether the server is there.
func (p *Probes) probeCommand(server netip.AddrPort) string {
	kinds := p.probeKinds().configured()
	switch {
	case len(kinds) == 0:
		return AgentLogCommand
	case p.HTTP != nil && p.HTTP.onlyReads():
		return p.HTTP.curl(p.HTTP.describe().destination(server))
	}

	switch to := kinds[0].destination(server); {
	case to.Addr().IsLoopback():
		return ListenersCommand
	case p.TCP != nil:
		return ShellCommand("curl", "-gv", "-m", "5", "--noproxy", "*", "telnet://"+p.TCP.describe().destination(server).String())
	default:
		return ShellCommand("ping", "-c", "3", to.Addr().String())
	}
}

func (k kindCheck) destination(server netip.AddrPort) netip.AddrPort {
	port := server.Port()
	if k.port != nil {
		port = uint16(*k.port)
	}
	return netip.AddrPortFrom(cmp.Or(k.address, server.Addr()), port)
}

func (v *HTTPCheck) onlyReads() bool {
	return v.Method != http.MethodPost && v.Method != http.MethodPut
}

// curl returns the first request without its credentials, query and additional headers.
func (v *HTTPCheck) curl(to netip.AddrPort) string {
	words, scheme := []string{"curl", "-gisS", "-m", "5", "--noproxy", "*"}, "http://"
	if v.TLS != nil {
		words, scheme = append(words, "-k"), "https://"
	}
	if v.Host != "" {
		words = append(words, "-H", "Host: "+v.Host)
	}
	return ShellCommand(append(words, scheme+to.String()+v.ShownPath())...)
}
