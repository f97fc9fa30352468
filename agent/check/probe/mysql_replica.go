package probe

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	mySQLTableDenied      = 1142 // ER_TABLEACCESS_DENIED_ERROR
	mySQLPrivilegeMissing = 1227 // ER_SPECIFIC_ACCESS_DENIED_ERROR
)

// mySQLVersion is the variable "version".
type mySQLVersion string

func (v mySQLVersion) isMariaDB() bool { return strings.Contains(string(v), "MariaDB") }

// atLeast is false for a version that cannot be parsed.
func (v mySQLVersion) atLeast(release ...int) bool {
	numbers := make([]int, 3)
	_, err := fmt.Sscanf(string(v), "%d.%d.%d", &numbers[0], &numbers[1], &numbers[2])
	return err == nil && slices.Compare(numbers, release) >= 0
}

// replicaDialect has the statement that lists all sources of a server, and the privilege that it needs.
type replicaDialect struct{ statement, privilege string }

// replicaDialectOf returns the dialect of a server by its variables, or the zero value if it is not expected to have a source.
func replicaDialectOf(variables map[string]string) replicaDialect {
	version := mySQLVersion(variables["version"])
	atLeast := version.atLeast

	switch isMariaDB := version.isMariaDB(); {
	case !atLeast(0), usesGalera(variables), variables["group_replication_group_name"] != "":
		return replicaDialect{}
	case isMariaDB && atLeast(10, 5, 9):
		return replicaDialect{"SHOW ALL SLAVES STATUS", "SLAVE MONITOR"}
	case isMariaDB && atLeast(10, 5, 2):
		return replicaDialect{"SHOW ALL SLAVES STATUS", "REPLICATION SLAVE ADMIN"}
	case isMariaDB:
		return replicaDialect{"SHOW ALL SLAVES STATUS", "REPLICATION CLIENT"}
	case atLeast(8, 0, 22):
		return replicaDialect{"SHOW REPLICA STATUS", "REPLICATION CLIENT"}
	}
	return replicaDialect{"SHOW SLAVE STATUS", "REPLICATION CLIENT"}
}

// mySQLTableQuery runs a query on an open session.
type mySQLTableQuery func(context.Context, string) (mySQLTable, error)

// reader returns nil if there is nothing to report.
func (s mySQLState) reader(role spec.DatabaseRole, query mySQLTableQuery) replicaQuery {
	needsProgress := role == spec.RoleWritable

	switch {
	case s.hidesGroup:
		return func(ctx context.Context) (ReplicaFacts, error) {
			return query.denied(ctx, "the members of its group, so a lost quorum goes unnoticed", "SELECT ON "+groupMembersTable), nil
		}
	case s.galera != nil && needsProgress:
		return func(context.Context) (ReplicaFacts, error) {
			return ReplicaFacts{Progress: galeraProgress(s.galera)}, nil
		}
	case s.dialect.statement == "":
		return nil
	}

	return func(ctx context.Context) (ReplicaFacts, error) {
		facts, err := s.dialect.read(ctx, query)
		if err != nil || !needsProgress {
			return ReplicaFacts{Link: facts.Link}, err
		}

		facts.Progress.Written, err = query.written(ctx, s.variables)
		return facts, err
	}
}

func (d replicaDialect) read(ctx context.Context, query mySQLTableQuery) (ReplicaFacts, error) {
	sources, err := query(ctx, d.statement)
	server, rejected := errors.AsType[*mysql.MySQLError](err)

	switch {
	case err == nil:
		return ReplicaFacts{Link: d.worstLink(sources), Progress: spec.Progress{Applied: appliedPositions(sources)}}, nil
	case !rejected:
		return ReplicaFacts{}, err
	case server.Number == mySQLPrivilegeMissing:
		return query.denied(ctx, "the replication status", d.privilege+" ON *.*"), nil
	}

	detail := fmt.Sprintf("%s fails with error %d", d.statement, server.Number)
	return ReplicaFacts{Link: spec.ReplicaLink{State: spec.ReplicaUnknown, Detail: detail}}, nil
}

func (query mySQLTableQuery) denied(ctx context.Context, what, privilege string) ReplicaFacts {
	return ReplicaFacts{Link: spec.ReplicaLink{
		State: spec.ReplicaUnknown, Detail: "the check's user may not read " + what,
		Fix: spec.FixByRunning("in the database that has the VIP, run", "GRANT "+privilege+" TO "+query.account(ctx)),
	}}
}

// account returns the account of the session as GRANT needs it. Only the server knows which host pattern has matched.
func (query mySQLTableQuery) account(ctx context.Context) string {
	result, _ := query(ctx, "SELECT CURRENT_USER() AS account") // an error leaves no rows
	for _, row := range result.rows {
		account := strings.ReplaceAll(oneLine(result.value(row, "account")), "'", "''")
		if at := strings.LastIndex(account, "@"); at >= 0 {
			return "'" + account[:at] + "'@'" + account[at+1:] + "'"
		}
	}
	return "'USER'@'HOST'"
}

func (d replicaDialect) worstLink(sources mySQLTable) spec.ReplicaLink {
	var links []spec.ReplicaLink
	for _, row := range sources.rows {
		links = append(links, d.link(func(column string) string { return sources.value(row, column) }))
	}

	for _, state := range []spec.ReplicaState{spec.ReplicaStopped, spec.ReplicaDisconnected, spec.ReplicaUnknown, spec.ReplicaRunning} {
		if i := slices.IndexFunc(links, func(l spec.ReplicaLink) bool { return l.State == state }); i >= 0 {
			return links[i]
		}
	}
	return spec.ReplicaLink{State: spec.ReplicaUnconfigured, Detail: "it has no source", Fix: fixNoSource}
}

// link judges one source. It reports only the number of an error, because the text can quote the application's data.
func (d replicaDialect) link(value func(column string) string) spec.ReplicaLink {
	thread := func(name string) (running, cause string) {
		if number, _ := strconv.Atoi(value("Last_" + name + "_Errno")); number != 0 {
			cause = fmt.Sprintf(" (error %d)", number)
		}
		return cmp.Or(value("Replica_"+name+"_Running"), value("Slave_"+name+"_Running")), cause
	}
	receives, receiveError := thread("IO")
	applies, applyError := thread("SQL")

	fix := "correct any error that " + d.statement + " shows there"
	stopped := func(detail string) spec.ReplicaLink {
		return spec.ReplicaLink{State: spec.ReplicaStopped, Detail: detail, Fix: fix + ", and start replication again"}
	}

	switch {
	case receives == "Yes" && applies == "Yes":
		return spec.ReplicaLink{State: spec.ReplicaRunning}
	case receives == "No" && applies == "No":
		return stopped("its I/O and SQL threads have stopped" + cmp.Or(applyError, receiveError))
	case applies == "No":
		return stopped("its SQL thread has stopped" + applyError)
	case receives == "No":
		return stopped("its I/O thread has stopped" + receiveError)
	case receiveError != "":
		return spec.ReplicaLink{State: spec.ReplicaDisconnected, Detail: "its I/O thread cannot connect to the source" + receiveError, Fix: fix}
	}
	return spec.ReplicaLink{State: spec.ReplicaUnknown, Detail: "its I/O thread has not connected to the source yet"}
}
