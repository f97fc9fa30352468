package probe

import "testing"

func TestMySQLLagByBinaryLog(t *testing.T) {
	t.Parallel()
	for applied, want := range map[string]struct{ trails, known bool }{
		"1=db.bin.000009=500":                   {false, true},
		"1=db.bin.000009=499":                   {true, true},
		"1=db.bin.000008=9000000000":            {true, true},
		"1=db.bin.000010=4":                     {false, true},
		"3=db.bin.000001=4 1=db.bin.000009=500": {false, true},
		"3=db.bin.000001=4":                     {},
		"0=db.bin.000001=4":                     {},
		"1=renamed.000001=4":                    {},
		"1==0":                                  {},
	} {
		const end = "File=Position db.bin.000009=500"
		masters := "Master_Server_Id=Relay_Master_Log_File=Exec_Master_Log_Pos " + applied
		sources := "Source_Server_Id=Relay_Source_Log_File=Exec_Source_Log_Pos " + applied

		for version, results := range map[string]map[string]string{
			"5.7.44": {"SHOW SLAVE STATUS": masters, "SHOW MASTER STATUS": end},
			"8.4.0":  {"SHOW REPLICA STATUS": sources, "SHOW BINARY LOG STATUS": end},
			"10.11.6-MariaDB": {
				"SHOW ALL SLAVES STATUS": masters,
				mariaDBPositionQuery:     "n=v Binlog_snapshot_file=db.bin.000009 Binlog_snapshot_position=500",
			},
		} {
			results[mySQLVariablesQuery] = "n=v server_id=1 version=" + version
			progress := writableFacts(t, results).Progress
			if trails, known := progress.Trails(progress); trails != want.trails || known != want.known {
				t.Errorf("%s at %s: trails %t, known %t, want %+v", version, applied, trails, known, want)
			}
		}
	}
}

func TestGaleraLag(t *testing.T) {
	t.Parallel()
	node := func(committed string) ReplicaFacts {
		return writableFacts(t, map[string]string{
			mySQLVariablesQuery: "n=v wsrep_on=ON",
			galeraStatusQuery:   "n=v wsrep_cluster_state_uuid=c wsrep_last_committed=" + committed,
		})
	}

	for committed, want := range map[string]bool{"6": true, "7": false, "-1": false} {
		if trails, _ := node(committed).Progress.Trails(node("7").Progress); trails != want {
			t.Errorf("at %s: trails %t", committed, trails)
		}
	}
}
