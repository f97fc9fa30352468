package process

import (
	"os"
	"strconv"
	"strings"
)

// InAgentService reports whether this process belongs to lvs-agent.service.
func InAgentService() bool { return inAgentService("self") }

// InAgentService reports whether the process belongs to lvs-agent.service.
func (p Process) InAgentService() bool { return inAgentService(strconv.Itoa(p.PID)) }

func inAgentService(pid string) bool {
	group, err := os.ReadFile("/proc/" + pid + "/cgroup")
	return err == nil && strings.Contains(string(group), "/lvs-agent.service")
}
