package spec

import (
	"net/netip"
	"strings"
)

// IsFTP reports whether the virtual server is on the port that the kernel treats as that of FTP.
func (v *VirtualServer) IsFTP() bool { return v.Protocol == TCP && v.Port == 21 }

// NeedsFTPHelper reports whether only the module ip_vs_ftp can lead FTP's data connections to the right one of these servers.
// Persistence and additional_ports are the ways without it.
func (v *VirtualServer) NeedsFTPHelper(servers map[netip.AddrPort]RealServer) bool {
	if !v.IsFTP() || v.Persistence != nil || v.HasAdditionalPorts() {
		return false
	}

	for _, server := range servers {
		if server.Method(v) == NAT {
			return true
		}
	}
	return len(servers) == 0 && v.ForwardingMethod == NAT
}

// FTPHelperMissing returns the warning for a service that needs the helper on a host that lacks it. The agent cannot load modules.
func FTPHelperMissing() Warning {
	commands := []string{"modprobe ip_vs_ftp", "echo ip_vs_ftp >/etc/modules-load.d/ip_vs_ftp.conf"}
	return Warning{
		Code:    WarningFTPHelperMissing,
		Message: "the kernel module ip_vs_ftp is not loaded, so with nat, FTP clients can log in but not transfer files",
		Fix:     FixByRunning("to load it now and at every boot, run on each director", commands...),
		Step:    Repair(strings.Join(commands, " && ")),
	}
}
