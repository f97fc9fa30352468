package spec

import "fmt"

// KeepalivedConflict is the warning about a running keepalived whose file has a VIP or a service of the agent.
func KeepalivedConflict(file, shared string) Warning {
	return Warning{
		Code:    WarningKeepalivedRuns,
		Object:  Subject{Name: file},
		Message: fmt.Sprintf("keepalived is running with %s, and competes with the agent for %s, so a failover can fail", file, shared),
		// Unlike a stop, a kill leaves the addresses and the IPVS table in place.
		Fix: FixByRunning("remove keepalived from configuration management, and on that director, run",
			"systemctl kill --signal=KILL keepalived", "systemctl disable --now keepalived", "systemctl reset-failed keepalived"),
		Step: Inspect("remove keepalived with the commands below, which leave the VIPs in place", "systemctl status keepalived"),
	}
}
