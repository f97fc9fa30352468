package sandbox

import (
	"context"
	"os/exec"
	"strings"

	"golang.org/x/sys/unix"
)

// serviceUnit is the agent's systemd service.
const serviceUnit = "lvs-agent.service"

// unitOfService returns settings of the service's unit, with its drop-ins. It is empty where there is no such service.
func unitOfService(ctx context.Context) map[string]string {
	text, err := exec.CommandContext(ctx, "systemctl", "show", serviceUnit,
		"--property=LoadState,User,SupplementaryGroups,ProtectHome,CapabilityBoundingSet,AmbientCapabilities",
		"--property=MainPID,InaccessiblePaths").Output()

	unit := map[string]string{}
	for line := range strings.Lines(string(text)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), "=")
		unit[name] = value
	}
	if err != nil || unit["LoadState"] != "loaded" {
		return nil
	}
	return unit
}

// capabilitiesOfUnit returns the capabilities that the unit allows the agent, or all of them if there is no unit.
func capabilitiesOfUnit(unit map[string]string) capabilities {
	if unit == nil {
		return 1<<len(capabilityNames) - 1
	}

	bounds, err := parseCapabilities(strings.Fields(unit["CapabilityBoundingSet"]))
	if err != nil {
		// A later kernel has capabilities that capabilityNames lacks.
		return 1<<len(capabilityNames) - 1
	}
	if user := unit["User"]; user == "" || user == "root" {
		return bounds
	}
	ambient, _ := parseCapabilities(strings.Fields(unit["AmbientCapabilities"])) // a part of the bounds
	return bounds & ambient
}

// takenBy lists the unit settings that remove capabilities regardless of the bounding set (systemd.exec(5)).
var takenBy = []struct {
	setting string
	taken   capabilities
}{
	{"ProtectClock", 1<<unix.CAP_SYS_TIME | 1<<unix.CAP_WAKE_ALARM},
	{"ProtectKernelLogs", 1 << unix.CAP_SYSLOG},
	{"PrivateDevices", 1<<unix.CAP_MKNOD | 1<<unix.CAP_SYS_RAWIO},
}

// capabilityAdvice describes how to give capabilities to the agent's service, which is bounded by its unit.
func capabilityAdvice(missing capabilities) string {
	list := "CAP_" + strings.ToUpper(strings.Join(missing.names(), " CAP_"))
	lines := "AmbientCapabilities=" + list + " and CapabilityBoundingSet=" + list
	for _, by := range takenBy {
		if missing&by.taken != 0 {
			lines += " and " + by.setting + "=no"
		}
	}
	return "give it " + lines + " below [Service] in systemctl edit lvs-agent, and restart it"
}
