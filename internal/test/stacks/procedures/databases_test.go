package procedures

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/mariadb"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/patroni"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/pgbouncer"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestDatabaseGuide(t *testing.T) {
	testmark.Full(t, "TestBusyPoolerKeepsTheVIPAndDeadOneIsAnOutage")
	t.Parallel()
	s := withExample(t, "database-primary", pgbouncer.Pair())
	s.startService(t)
	s.run(t, "d1", "psql -U postgres -c 'CREATE USER lvs'")
	wantNoWarning(t, s.applyExample(t))
	s.perform(t, "d1", guide(t, "database", "Setup").commands(t)...)

	s.run(t, "d1", "systemctl stop postgresql@15-main")
	s.run(t, "d2", "psql -U postgres -c 'SELECT pg_promote()'")
	s.perform(t, "d2", guide(t, "database", "Drill").commands(t)...)

	s.run(t, "d1", "runuser -u postgres touch /var/lib/postgresql/15/main/standby.signal; systemctl start postgresql@15-main")
	s.wantSettled(t)
}

func TestPatroniGuide(t *testing.T) {
	testmark.Full(t, "TestVIPStaysInPauseModeAndFollowsASwitchover")
	t.Parallel()
	s := withExample(t, "database-primary", patroni.Stack())
	s.startService(t)
	s.addInputs(t, guide(t, "database", "Patroni").blocks(t, "")[0])
	wantNoWarning(t, s.applyExample(t))
	s.perform(t, "d1", guide(t, "database", "Setup").commands(t)...)

	for _, c := range guide(t, "database", "Patroni drill").commands(t) {
		s.perform(t, "d2", c)
	}
	s.wantSettled(t)
}

func TestMariaDBGuide(t *testing.T) {
	testmark.Full(t, "TestMasterMasterDrill")
	t.Parallel()
	s := withExample(t, "database-primary", mariadb.MasterMaster())
	s.startService(t)
	setup, drill := guide(t, "database", "MariaDB and MySQL"), guide(t, "database", "Master-master")

	// The page's user replaces the one that the stack has created.
	createUser := strings.ReplaceAll(setup.blocks(t, "sql")[0], "…", "from-the-guide")
	s.run(t, "d1", `mariadb -e "DROP USER 'lvs'@'127.0.0.1'; `+createUser+`"`)
	s.run(t, admin, "export TF_VAR_password=from-the-guide TF_VAR_password_version=1")

	s.write(t, "terraform.tfvars", setup.quoted(t, "engine ="))
	s.addInputs(t, drill.quoted(t, "role ="))
	wantNoWarning(t, s.applyExample(t))
	s.perform(t, "d1", newCommand("d1", clusterStatus+" --wait 30s"))

	for _, c := range drill.commands(t) {
		s.perform(t, "d2", c)
	}
	s.wantSettled(t)
	s.perform(t, "d1", newCommand("d2", drill.quoted(t, "lvs-agent failover")))
}

// addInputs adds lines to the example's module block.
func (s exampleSite) addInputs(t *testing.T, inputs string) {
	t.Helper()
	s.edit(t, `\}\s*$`, inputs+"\n}\n")
}
