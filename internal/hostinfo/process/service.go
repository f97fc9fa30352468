package process

import (
	"os"
	"strings"
)

// InAgentService reports whether this process belongs to lvs-agent.service.
func InAgentService() bool {
	group, err := os.ReadFile("/proc/self/cgroup")
	return err == nil && strings.Contains(string(group), "/lvs-agent.service")
}
