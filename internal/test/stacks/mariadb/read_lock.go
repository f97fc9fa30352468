package mariadb

import (
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// lockBackup blocks all writes on d2, as a backup tool does, and returns once d2 lags.
func lockBackup(seconds int) stacks.Step {
	lock := fmt.Sprintf("systemd-run mariadb -e 'FLUSH TABLES WITH READ LOCK; DO SLEEP(%d)'", seconds)
	return stacks.Steps(stacks.On("d2", lock), stacks.Until(stacks.On("d2", findLock)), stacks.Wait(2*time.Second))
}

const findLock = `mariadb -Ne "SELECT id FROM information_schema.processlist WHERE info LIKE 'DO SLEEP%'" | grep .`

// lockedBackup holds the lock for longer than a failover waits. The rejected move must not happen later either.
func lockedBackup() stacks.Fault {
	inject := stacks.Steps(
		lockBackup(600),
		stacks.On("d1", "lvs-agent failover database >output 2>&1 || { cat output; grep -q locked output; }"),
		stacks.Wait(stacks.BeyondFall),
		stacks.On("d2", `mariadb -e "KILL $(`+findLock+`)"`))

	return stacks.Fault{
		Name: "move to a locked backup", AgentOnly: true, Inject: inject, Watch: stacks.BeyondFall,
		Server: stacks.Undisturbed, Recovers: true,
	}
}

// brieflyLockedBackup releases the lock while the failover waits.
func brieflyLockedBackup() stacks.Fault {
	f := stacks.PlannedMove("database")
	f.Name = "move to a briefly locked backup"
	f.Inject = stacks.Steps(lockBackup(6), f.Inject)
	f.Limit = &stacks.Cost{Gap: 2 * time.Second}
	return f
}
