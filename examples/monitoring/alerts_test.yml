# `make alerts` runs these: each alert fires for its cause, and nothing else does.
rule_files: [alerts.yml]
evaluation_interval: 15s
tests:
  - name: a healthy hour, with a failover and a server that restarts
    interval: 15s
    input_series:
      - series: 'up{job="lvs",instance="d1"}'
        values: '1x240'
      - series: 'up{job="lvs",instance="d2"}'
        values: '1x240'
      - series: 'lvs_agent_info{job="lvs",instance="d1",name="d1"}'
        values: '1x240'
      - series: 'lvs_agent_info{job="lvs",instance="d2",name="d2"}'
        values: '1x240'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="active"}'
        values: '1x120 0x120'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d2",exported_instance="web",state="active"}'
        values: '0x120 1x120'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="backup"}'
        values: '0x120 1x120'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d2",exported_instance="web",state="backup"}'
        values: '1x120 0x120'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="fault"}'
        values: '0x240'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d2",exported_instance="web",state="fault"}'
        values: '0x240'
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x240'
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d2",exported_instance="web"}'
        values: '0x120 1x120'
      - series: 'lvs_vrrp_advert_lateness_seconds_count{job="lvs",instance="d1"}'
        values: '0+15x240'
      - series: 'lvs_vrrp_advert_lateness_seconds_bucket{job="lvs",instance="d1",le="0.1"}'
        values: '0+15x240'
      - series: 'lvs_virtual_server_up{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x240'
      - series: 'lvs_virtual_server_up{job="lvs",instance="d2",virtual_server="web"}'
        values: '1x240'
      - series: 'lvs_real_server_healthy{job="lvs",instance="d1",virtual_server="web",real_server="192.0.2.21:80"}'
        values: '1x100 0x10 1x130'
      - series: 'lvs_drift{job="lvs",instance="d1"}'
        values: '0x240'
      - series: 'lvs_warnings{job="lvs",instance="d1"}'
        values: '0x240'
      - series: 'lvs_ipvs_sync_daemon_running{job="lvs",instance="d1",state="master"}'
        values: '1x120 0x120'
      - series: 'lvs_ipvs_sync_daemon_running{job="lvs",instance="d1",state="backup"}'
        values: '0x120 1x120'
      - series: 'lvs_ipvs_sync_daemon_running{job="lvs",instance="d2",state="master"}'
        values: '0x120 1x120'
      - series: 'lvs_ipvs_sync_daemon_running{job="lvs",instance="d2",state="backup"}'
        values: '1x120 0x120'
      - series: 'lvs_certificate_expiry_timestamp_seconds{job="lvs",instance="d1",file="server.pem"}'
        values: '9999999999x240'
      - series: 'lvs_certificate_start_timestamp_seconds{job="lvs",instance="d1",file="server.pem"}'
        values: '0x240'
    promql_expr_test:
      - expr: count by (alertname) (count_over_time(ALERTS{alertstate="firing"}[1h]))
        eval_time: 1h
        exp_samples: []

  - name: no director holds the VIP
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="active"}'
        values: '1x20 0x100'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d2",exported_instance="web",state="active"}'
        values: '0x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSAddressHasNoDirector"}'
            value: 1

  - name: two directors hold the VIP
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="active"}'
        values: '1x120'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d2",exported_instance="web",state="active"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSAddressHasTwoDirectors"}'
            value: 1

  - name: one director is unreachable
    interval: 15s
    input_series:
      - series: 'up{job="lvs",instance="d1"}'
        values: '1x20 0x100'
      - series: 'up{job="lvs",instance="d2"}'
        values: '1x120'
      - series: 'lvs_agent_info{job="lvs",instance="d1",name="d1"}'
        values: '1x20 stale'
      - series: 'lvs_agent_info{job="lvs",instance="d2",name="d2"}'
        values: '1x120'
      - series: 'up{job="node",instance="other"}'
        values: '0x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDirectorIsAway"}'
            value: 1

  - name: all directors are unreachable
    interval: 15s
    input_series:
      - series: 'up{job="lvs",instance="d1"}'
        values: '1x20 0x100'
      - series: 'up{job="lvs",instance="d2"}'
        values: '1x20 0x100'
      - series: 'lvs_agent_info{job="lvs",instance="d1",name="d1"}'
        values: '1x20 stale'
      - series: 'lvs_agent_info{job="lvs",instance="d2",name="d2"}'
        values: '1x20 stale'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDirectorIsAway"}'
            value: 2
          - labels: '{alertname="LVSNoDirectorAnswers"}'
            value: 1

  - name: all directors stay unreachable for more than a day, and so does a job without directors
    interval: 5m
    input_series:
      - series: 'up{job="lvs",instance="d1"}'
        values: '1 0x300'
      - series: 'lvs_agent_info{job="lvs",instance="d1",name="d1"}'
        values: '1 stale'
      - series: 'up{job="node",instance="d1"}'
        values: '1 0x300'
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 24h30m
        exp_samples:
          - labels: '{alertname="LVSDirectorIsAway", job="lvs"}'
            value: 1
          - labels: '{alertname="LVSNoDirectorAnswers", job="lvs"}'
            value: 1

  - name: a director has no carrier
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="active"}'
        values: '1x120'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d2",exported_instance="web",state="fault"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDirectorCannotTakeOver"}'
            value: 1

  - name: the holder reboots twice, with agents that count no unplanned moves
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x30 _x3 0 1x15 _x3 0 1x40'
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d2",exported_instance="web"}'
        values: '0x30 1x19 2x45'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: the holder reboots twice, and has a drill
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x30 _x3 0 1x15 _x3 0 1x10 2x30'
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d2",exported_instance="web"}'
        values: '0x30 1x19 2x12 3x32'
      - series: 'lvs_vrrp_unplanned_moves_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '0x30 _x3 0x16 _x3 0x42'
      - series: 'lvs_vrrp_unplanned_moves_total{job="lvs",instance="d2",exported_instance="web"}'
        values: '0x95'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: the holder fails three times
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x32 2x14 3x14 4x30'
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d2",exported_instance="web"}'
        values: '0x30 1x14 2x14 3x32'
      - series: 'lvs_vrrp_unplanned_moves_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '0x30 1x14 2x14 3x32'
      - series: 'lvs_vrrp_unplanned_moves_total{job="lvs",instance="d2",exported_instance="web"}'
        values: '0x95'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSRoleFlaps"}'
            value: 1

  - name: it does so with agents that count no unplanned moves
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x32 2x14 3x14 4x30'
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d2",exported_instance="web"}'
        values: '0x30 1x14 2x14 3x32'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSRoleFlaps"}'
            value: 1

  - name: a VRRP instance fails over on request all the time
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_became_active_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '0+1x120'
      - series: 'lvs_vrrp_unplanned_moves_total{job="lvs",instance="d1",exported_instance="web"}'
        values: '0x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSRoleFlaps"}'
            value: 1

  - name: one advert in ten is late
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_advert_lateness_seconds_count{job="lvs",instance="d1"}'
        values: '0+150x120'
      - series: 'lvs_vrrp_advert_lateness_seconds_bucket{job="lvs",instance="d1",le="0.1"}'
        values: '0+135x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSAdvertsAreLate"}'
            value: 1

  - name: all real servers are down
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_up{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x20 0x100'
      - series: 'lvs_virtual_server_up{job="lvs",instance="d2",virtual_server="web"}'
        values: '1x20 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSServiceIsDown"}'
            value: 1

  - name: a real server is down
    interval: 15s
    input_series:
      - series: 'lvs_real_server_healthy{job="lvs",instance="d1",virtual_server="web",real_server="192.0.2.21:80"}'
        values: '1x20 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSRealServerIsDown"}'
            value: 1

  - name: a real server is in maintenance, and a certificate is valid for one day
    interval: 15s
    input_series:
      - series: 'lvs_real_server_healthy{job="lvs",instance="d1",virtual_server="web",real_server="192.0.2.21:80"}'
        values: '1x20 0x100'
      - series: 'lvs_real_server_draining{job="lvs",instance="d1",virtual_server="web",real_server="192.0.2.21:80"}'
        values: '0x10 1x110'
      - series: 'lvs_certificate_expiry_timestamp_seconds{job="lvs",instance="d1",file="server.pem"}'
        values: '86400x120'
      - series: 'lvs_certificate_start_timestamp_seconds{job="lvs",instance="d1",file="server.pem"}'
        values: '0x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: a service fails open
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_failing_open{job="lvs",instance="d1",virtual_server="web"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSServiceFailsOpen"}'
            value: 1

  - name: only a backup fails open
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_failing_open{job="lvs",instance="d2",virtual_server="web"}'
        values: '0x20 1x100'
      - series: 'lvs_virtual_server_served{job="lvs",instance="d2",virtual_server="web"}'
        values: '1x120'
      - series: 'lvs_serving_problems{job="lvs",instance="d2",code="not_redundant"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSBackupIsInDoubt"}'
            value: 1

  - name: an apply leaves a change staged
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_staged{job="lvs",instance="d1",virtual_server="web"}'
        values: '0x4 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSChangeStaged"}'
            value: 1

  - name: a service uses its backup servers
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_backups_active{job="lvs",instance="d1",virtual_server="web"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSServiceUsesBackups"}'
            value: 1

  - name: a director has no free port
    interval: 15s
    input_series:
      - series: 'lvs_check_local_errors_total{job="lvs",instance="d1"}'
        values: '0x20 0+15x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSChecksCannotRun"}'
            value: 1

  - name: the IPVS table has drifted
    interval: 15s
    input_series:
      - series: 'lvs_drift{job="lvs",instance="d1"}'
        values: '0x20 2x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDriftStays"}'
            value: 1

  - name: a program keeps changing the IPVS table, until it is stopped after 10 minutes
    interval: 15s
    input_series:
      - series: 'lvs_drift_recurred_timestamp_seconds{job="lvs",instance="d1"}'
        values: '0+15x40 600x600'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h
        exp_samples:
          - labels: '{alertname="LVSDriftRecurs"}'
            value: 1
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2h15m

  - name: the sync daemon of one director has stopped
    interval: 15s
    input_series:
      - series: 'lvs_ipvs_sync_daemon_running{job="lvs",instance="d1",state="master"}'
        values: '1x120'
      - series: 'lvs_ipvs_sync_daemon_running{job="lvs",instance="d2",state="backup"}'
        values: '1x20 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSSyncHasStopped"}'
            value: 1

  - name: connection sync is not configured
    interval: 15s
    input_series:
      - series: 'lvs_ipvs_sync_daemon_running{job="lvs",instance="d1",state="master"}'
        values: '0x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: a certificate expires in a week
    interval: 15s
    input_series:
      - series: 'lvs_certificate_expiry_timestamp_seconds{job="lvs",instance="d1",file="server.pem"}'
        values: '604800x120'
      - series: 'lvs_certificate_start_timestamp_seconds{job="lvs",instance="d1",file="server.pem"}'
        values: '-7776000x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSCertificateEnds"}'
            value: 1

  - name: a director has lost its state
    interval: 15s
    input_series:
      - series: 'lvs_agent_degraded{job="lvs",instance="d1"}'
        values: '0x120'
      - series: 'lvs_agent_degraded{job="lvs",instance="d2"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDirectorIsDegraded"}'
            value: 1

  - name: a director has booted a kernel without IPVS
    interval: 15s
    input_series:
      - series: 'lvs_ipvs_available{job="lvs",instance="d1"}'
        values: '1x20 0x100'
      - series: 'lvs_virtual_server_up{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x120'
      - series: 'lvs_ipvs_available{job="lvs",instance="d2"}'
        values: '1x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDirectorHasNoIPVS"}'
            value: 1

  - name: another router sends mismatched adverts
    interval: 15s
    input_series:
      - series: 'lvs_warnings{job="lvs",instance="d1"}'
        values: '0x104'
      - series: 'lvs_vrrp_instance_warnings{job="lvs",instance="d1",exported_instance="web"}'
        values: '0x4 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDirectorWarns"}'
            value: 1

  - name: the agent warns
    interval: 15s
    input_series:
      - series: 'lvs_warnings{job="lvs",instance="d1"}'
        values: '0x4 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDirectorWarns"}'
            value: 1

  - name: only the active director has lost its servers
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_served{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x4 0x100'
      - series: 'lvs_virtual_server_redundant{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x4 0x100'
      - series: 'lvs_virtual_server_up{job="lvs",instance="d2",virtual_server="web"}'
        values: '1x104'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSServiceIsNotServed"}'
            value: 1

  - name: the real servers lack the VIP
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_served{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x4 0x100'
      - series: 'lvs_real_server_unanswered{job="lvs",instance="d1",virtual_server="web",real_server="192.0.2.21:80",reason="lacks_vip"}'
        values: '_x5 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - labels: '{alertname="LVSClientsCannotConnect"}'
            value: 1

  - name: one of two real servers lacks the VIP
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_served{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x104'
      - series: 'lvs_real_server_unanswered{job="lvs",instance="d1",virtual_server="web",real_server="192.0.2.21:80",reason="lacks_vip"}'
        values: '_x5 1x100'
    promql_expr_test:
      - expr: count by (alertname, severity) (ALERTS{alertstate="firing"})
        eval_time: 2m
        exp_samples:
          - labels: '{alertname="LVSServerFailsItsClients", severity="critical"}'
            value: 1

  - name: a slow health check removes a crashed server
    interval: 15s
    input_series:
      - series: 'lvs_real_server_unanswered{job="lvs",instance="d1",virtual_server="web",real_server="192.0.2.21:80",reason="silent"}'
        values: '_x5 1 1 stale'
    promql_expr_test:
      - expr: count_over_time(ALERTS{alertstate="firing"}[5m])
        eval_time: 5m

  - name: the backup is not ready
    interval: 15s
    input_series:
      - series: 'lvs_virtual_server_served{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x104'
      - series: 'lvs_virtual_server_redundant{job="lvs",instance="d1",virtual_server="web"}'
        values: '1x4 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSServiceIsNotRedundant"}'
            value: 1

  - name: a server is drained on one director
    interval: 15s
    input_series:
      - series: 'lvs_serving_problems{job="lvs",instance="d1",code="partial_drain"}'
        values: '0x4 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSClusterIsInconsistent"}'
            value: 1

  - name: no director advertises an anycast address
    interval: 15s
    input_series:
      - series: 'lvs_anycast_address_state{job="lvs",instance="d1",anycast_address="web",state="advertised"}'
        values: '1x4 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSAnycastIsNotAdvertised"}'
            value: 1

  - name: a BGP session is down
    interval: 15s
    input_series:
      - series: 'lvs_bgp_peer_up{job="lvs",instance="d1",bgp_peer="r1"}'
        values: '1x4 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSBGPPeerIsDown"}'
            value: 1

  - name: BFD is down
    interval: 15s
    input_series:
      - series: 'lvs_bgp_peer_bfd_down{job="lvs",instance="d1",bgp_peer="r1"}'
        values: '0x4 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSBFDIsDown"}'
            value: 1

  - name: a webhook always fails
    interval: 15s
    input_series:
      - series: 'lvs_hook_failing{job="lvs",instance="d1",hook="virtual_server/web/chat"}'
        values: '0x4 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSHookFails"}'
            value: 1

  - name: a director without virtual servers has no IPVS
    interval: 15s
    input_series:
      - series: 'lvs_ipvs_available{job="lvs",instance="d1"}'
        values: '0x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: the proxy on the active director is down
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="active"}'
        values: '1x120'
      - series: 'lvs_vrrp_instance_served{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x20 0x100'
      - series: 'lvs_vrrp_instance_redundant{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x20 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSAddressIsNotServed"}'
            value: 1

  - name: the proxy on the backup is down
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="active"}'
        values: '1x120'
      - series: 'lvs_vrrp_instance_served{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x120'
      - series: 'lvs_vrrp_instance_redundant{job="lvs",instance="d1",exported_instance="web"}'
        values: '1x20 0x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSAddressIsNotRedundant"}'
            value: 1

  - name: databases are replicas
    interval: 15s
    input_series:
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d1",exported_instance="web",state="active"}'
        values: '1x120'
      - series: 'lvs_vrrp_instance_state{job="lvs",instance="d2",exported_instance="web",state="fault"}'
        values: '1x120'
      - series: 'lvs_vrrp_instance_standby{job="lvs",instance="d2",exported_instance="web"}'
        values: '1x120'
      - series: 'lvs_real_server_healthy{job="lvs",instance="d1",virtual_server="db",real_server="192.0.2.21:5432"}'
        values: '0x120'
      - series: 'lvs_real_server_standby{job="lvs",instance="d1",virtual_server="db",real_server="192.0.2.21:5432"}'
        values: '1x120'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples: []

  - name: two databases are primaries
    interval: 15s
    input_series:
      - series: 'lvs_serving_problems{job="lvs",instance="d1",code="multiple_primaries"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSDatabaseHasTwoPrimaries"}'
            value: 1

  - name: a script that may test the service fails on every director
    interval: 15s
    input_series:
      - series: 'lvs_serving_problems{job="lvs",instance="d1",code="serving_unknown"}'
        values: '0x20 1x100'
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSOutageIsSuspected"}'
            value: 1

  - name: such a script fails on the backup of one pair, and a proving one on that of another
    interval: 15s
    input_series:
      - series: 'lvs_serving_problems{job="a",instance="d1",code="not_redundant"}'
        values: '0x20 1x100'
      - series: 'lvs_serving_problems{job="b",instance="d3",code="not_redundant"}'
        values: '0x20 1x100'
      - series: 'lvs_vrrp_instance_redundant{job="b",instance="d3",exported_instance="web"}'
        values: '1x20 0x100'
    promql_expr_test:
      - expr: count by (alertname, job) (ALERTS{alertstate="firing"})
        eval_time: 20m
        exp_samples:
          - labels: '{alertname="LVSBackupIsInDoubt",job="a"}'
            value: 1
          - labels: '{alertname="LVSAddressIsNotRedundant",job="b"}'
            value: 1
