package probe

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"math"
	"path"
	"strconv"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Progress is measured in positions of the source's binary log, even with GTIDs. A replica advances them past the events that it
// filters or skips, whereas its GTIDs may lack some of the source's forever.

// mariaDBPositionQuery needs no privilege, unlike SHOW MASTER STATUS.
const mariaDBPositionQuery = "SHOW STATUS LIKE 'Binlog_snapshot_%'"

// written returns the end of the server's binary log, if it can be read. An error means that the server has not responded.
func (query mySQLTableQuery) written(ctx context.Context, variables map[string]string) (map[string]uint64, error) {
	version, statement := mySQLVersion(variables["version"]), "SHOW MASTER STATUS"
	switch {
	case version.isMariaDB():
		statement = mariaDBPositionQuery
	case version.atLeast(8, 2):
		statement = "SHOW BINARY LOG STATUS"
	}

	result, err := query(ctx, statement)
	if _, rejected := errors.AsType[*mysql.MySQLError](err); err != nil && !rejected {
		return nil, err
	}

	var file, offset string
	if version.isMariaDB() {
		status := valuesByName(result.rows)
		file, offset = status["binlog_snapshot_file"], status["binlog_snapshot_position"]
	} else if len(result.rows) == 1 {
		file, offset = result.value(result.rows[0], "File"), result.value(result.rows[0], "Position")
	}
	return binlogPosition(variables["server_id"], file, offset), nil
}

// appliedPositions returns how far a replica has executed the binary log of each source.
func appliedPositions(sources mySQLTable) map[string]uint64 {
	applied := map[string]uint64{}
	for _, row := range sources.rows {
		value := func(column string) string {
			return cmp.Or(sources.value(row, column), sources.value(row, strings.Replace(column, "Source", "Master", 1)))
		}
		maps.Copy(applied, binlogPosition(value("Source_Server_Id"), value("Relay_Source_Log_File"), value("Exec_Source_Log_Pos")))
	}
	return applied
}

// binlogPosition returns one position, or none. Its origin includes the log's name, because the numbers restart after a rename.
func binlogPosition(serverID, file, offset string) map[string]uint64 {
	extension := path.Ext(file)
	server, errServer := strconv.ParseUint(serverID, 10, 32)
	sequence, errSequence := strconv.ParseUint(strings.TrimPrefix(extension, "."), 10, 32)
	bytes, errBytes := strconv.ParseUint(offset, 10, 64)

	// A replica reports server 0 until it has connected.
	if errors.Join(errServer, errSequence, errBytes) != nil || server == 0 {
		return nil
	}

	origin := oneLine(serverID + "/" + strings.TrimSuffix(path.Base(file), extension))
	return map[string]uint64{origin: sequence<<32 | min(bytes, math.MaxUint32)}
}

// galeraProgress has one origin, because all nodes commit the cluster's writes in the same order.
func galeraProgress(status map[string]string) spec.Progress {
	cluster := oneLine(status["wsrep_cluster_state_uuid"])
	committed, err := strconv.ParseUint(status["wsrep_last_committed"], 10, 63)
	if err != nil || cluster == "" {
		return spec.Progress{}
	}

	position := map[string]uint64{cluster: committed}
	return spec.Progress{Written: position, Applied: position}
}
