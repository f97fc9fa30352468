package probe

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The queries of a MySQL check. SHOW omits the names that a server does not know, so one query fits all of them.
const (
	mySQLReadOnlyQuery  = "SELECT @@global.read_only"
	mySQLVariablesQuery = "SHOW GLOBAL VARIABLES WHERE Variable_name IN ('version', 'server_id', 'innodb_read_only', 'innodb_force_recovery', " +
		"'transaction_read_only', 'tx_read_only', 'group_replication_group_name', " +
		"'wsrep_on', 'wsrep_provider', 'wsrep_reject_queries', 'wsrep_desync', 'wsrep_sst_method')"
	galeraStatusQuery = "SHOW GLOBAL STATUS WHERE Variable_name IN ('wsrep_ready', 'wsrep_cluster_status', 'wsrep_local_state_comment', " +
		"'wsrep_cluster_state_uuid', 'wsrep_last_committed', 'wsrep_local_recv_queue', 'Threads_running', 'Innodb_buffer_pool_pages_dirty')"
	groupMembersTable = "performance_schema.replication_group_members"
	groupMembersQuery = "SELECT MEMBER_STATE FROM " + groupMembersTable
)

// mySQLQuery runs a query on an open session.
type mySQLQuery func(string) (rows [][]string, _ error)

type mySQLState struct {
	databaseState
	// dialect is the zero value unless the server should replicate from another one.
	dialect replicaDialect
	// variables and galera have the results of mySQLVariablesQuery and galeraStatusQuery. The latter is nil without Galera.
	variables, galera map[string]string
	// hidesGroup is set if the check's user may not read the members of Group Replication.
	hidesGroup bool
}

// readMySQLState returns a rejection if the server accepts logins but no queries on tables.
func readMySQLState(check spec.DatabaseCheck, notes *Notes, query mySQLQuery) (mySQLState, error) {
	rows, err := query(mySQLReadOnlyQuery)
	if err != nil {
		return mySQLState{}, err
	}
	if len(rows) != 1 || len(rows[0]) != 1 {
		return mySQLState{}, errors.New("the server did not report its role")
	}
	readOnly := rows[0][0] != "0" && rows[0][0] != "OFF" // MariaDB 12 has an enumeration
	state := mySQLState{databaseState: databaseState{replica: readOnly, readOnly: readOnly}}

	variables := query.values(mySQLVariablesQuery)
	var galera map[string]string
	if usesGalera(variables) {
		galera = query.values(galeraStatusQuery)
	}
	if component := galera["wsrep_cluster_status"]; component != "" && component != "Primary" {
		return mySQLState{}, rejection{"the Galera node has no quorum (wsrep_cluster_status is " + component + ")", quorumLost}
	}
	if reason := galeraRejection(variables, galera); reason != "" {
		return mySQLState{}, rejection{reason, serverStopped}
	}
	if !check.SelectsWriter() {
		return state, nil
	}

	state.variables, state.galera = variables, galera

	// A sole primary needs no source, and often keeps a stopped one from before its promotion.
	if readOnly || check.Role == spec.RoleWritable {
		state.dialect = replicaDialectOf(variables)
	}
	if readOnly {
		return state, nil
	}

	// Such a member is cut off from a majority that elects another primary, and its commits wait forever.
	if variables["group_replication_group_name"] != "" {
		members, err := query(groupMembersQuery)
		if lacksGroupMajority(members) {
			return mySQLState{}, rejection{"the Group Replication member has no quorum", serverStopped}
		}
		state.hidesGroup = errors.Is(err, &mysql.MySQLError{Number: mySQLTableDenied})
	}

	state.readOnly = variables["transaction_read_only"] == "ON" || variables["tx_read_only"] == "ON"
	state.writeBlock = mySQLWriteBlock(variables, isLockedDonor(variables, galera, &notes.galeraCommitted))
	return state, nil
}

// values returns the result of a SHOW query by name. An error proves nothing, because proxies and other databases that
// speak this protocol may not support the query.
func (query mySQLQuery) values(show string) map[string]string {
	rows, _ := query(show)
	return valuesByName(rows)
}

func valuesByName(rows [][]string) map[string]string {
	values := map[string]string{}
	for _, row := range rows {
		if len(row) == 2 {
			values[strings.ToLower(row[0])] = row[1]
		}
	}
	return values
}

// usesGalera is needed because a plain MariaDB server also reports that Galera is not ready.
func usesGalera(variables map[string]string) bool {
	return variables["wsrep_on"] == "ON" && !strings.EqualFold(variables["wsrep_provider"], "none")
}

// galeraRejection returns why a Galera node with a quorum rejects queries on tables, or "". status is nil for other servers.
func galeraRejection(variables, status map[string]string) string {
	rejects := variables["wsrep_reject_queries"]

	switch {
	case len(status) == 0:
		return ""
	case status["wsrep_ready"] == "OFF":
		return "the Galera node is not ready (wsrep_local_state_comment is " + status["wsrep_local_state_comment"] + ")"
	case rejects != "" && rejects != "NONE":
		return "the Galera node rejects queries (wsrep_reject_queries is " + rejects + ")"
	}
	return ""
}

func lacksGroupMajority(members [][]string) bool {
	unreachable := 0
	for _, member := range members {
		if slices.Contains(member, "UNREACHABLE") {
			unreachable++
		}
	}
	return unreachable > 0 && 2*unreachable >= len(members)
}

// mySQLWriteBlock returns why writes fail or hang although read_only is off, or "".
func mySQLWriteBlock(variables map[string]string, lockedAsDonor bool) string {
	// MySQL rejects writes at every recovery level, and MariaDB from level 4.
	recoveryLevel, _ := strconv.Atoi(variables["innodb_force_recovery"])
	readOnlyLevel := 1
	if mySQLVersion(variables["version"]).isMariaDB() {
		readOnlyLevel = 4
	}

	switch {
	case variables["innodb_read_only"] == "ON":
		return "innodb_read_only is on"
	case recoveryLevel >= readOnlyLevel:
		return "innodb_force_recovery is " + variables["innodb_force_recovery"]
	case lockedAsDonor:
		return "the Galera node is locked as a donor"
	}
	return ""
}
