package config

import (
	"os"
	"regexp"
	"strconv"
	"testing"
)

// Scripts share the agent's cgroup, and the Go runtime exits if it cannot start a thread. A script that starts when the
// limit is reached briefly has twice the limit.
func TestUnitTaskLimitCoversAgentAndScripts(t *testing.T) {
	t.Parallel()
	unit, err := os.ReadFile("../../packaging/lvs-agent.service")
	if err != nil {
		t.Fatal(err)
	}
	match := regexp.MustCompile(`(?m)^TasksMax=(\d+)$`).FindSubmatch(unit)
	if match == nil {
		t.Fatal("the unit has no TasksMax=")
	}
	if tasks, err := strconv.Atoi(string(match[1])); err != nil || tasks <= 2*DefaultProcesses {
		t.Errorf("TasksMax is %d, %v, and scripts.processes is %d by default", tasks, err, DefaultProcesses)
	}
}
