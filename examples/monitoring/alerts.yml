# Prometheus alerting rules for lvs-agent. Use one scrape job per cluster, with all of its directors as targets.
groups:
  - name: lvs
    interval: 15s # same as the scrape interval
    rules:
      - alert: LVSNoDirectorAnswers
        # lvs_agent_info shows which jobs are clusters. In a longer outage, the alert itself does.
        expr: |
          max by (job) (up) == 0
            and on (job) (last_over_time(lvs_agent_info[1d]) or last_over_time(ALERTS{alertname="LVSNoDirectorAnswers"}[1d]))
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: All directors of {{ $labels.job }} are unreachable
          action: "Check whether clients can reach the VIPs, then run `systemctl status lvs-agent` on each director."

      - alert: LVSAddressHasNoDirector
        expr: sum by (job, exported_instance) (lvs_vrrp_instance_state{state="active"}) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: No reachable director holds the VIPs of {{ $labels.exported_instance }}
          action: "Run `lvs-agent status` on each director to see why it is not active."

      - alert: LVSAddressHasTwoDirectors
        expr: sum by (job, exported_instance) (lvs_vrrp_instance_state{state="active"}) > 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "Split brain: {{ $value }} directors hold the VIPs of {{ $labels.exported_instance }}"
          action: The directors are not receiving each other's adverts. Run `lvs-agent doctor` on each one to find the cause.

      - alert: LVSDirectorIsAway
        expr: up == 0 and on (job) (last_over_time(lvs_agent_info[1d]) or last_over_time(ALERTS{alertname="LVSNoDirectorAnswers"}[1d]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is unreachable, so another director failure could cause an outage"
          action: "Run `systemctl status lvs-agent` on that director."

      - alert: LVSDirectorIsDegraded
        expr: lvs_agent_degraded == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost its state and does not join VRRP elections, so another director failure could cause an outage"
          action: "Run `lvs-agent restore --from BACKUP` on that director."

      - alert: LVSDirectorHasNoIPVS
        expr: lvs_ipvs_available == 0 and on (job, instance) lvs_virtual_server_up
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The kernel of {{ $labels.instance }} has no IPVS, so no service works while that director is active
          action: "Run `modprobe ip_vs` on that director, or boot a kernel with IPVS."

      - alert: LVSDirectorCannotTakeOver
        expr: lvs_vrrp_instance_state{state="fault"} == 1 unless ignoring (state) lvs_vrrp_instance_standby == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot take over {{ $labels.exported_instance }}"
          action: "Run `lvs-agent status` on that director to see the cause."

      - alert: LVSRoleFlaps
        # A reboot or a drill moves the VIPs twice. So at least three moves must be unplanned, unless there are more than planned work
        # explains. increase() extrapolates, so the limits lie between whole numbers.
        expr: |
          sum by (job, exported_instance) (increase(lvs_vrrp_became_active_total[15m])) > 12.5
          or (sum by (job, exported_instance) (increase(lvs_vrrp_became_active_total[15m])) > 4.5
            unless sum by (job, exported_instance) (increase(lvs_vrrp_unplanned_moves_total[15m])) < 2.5)
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.exported_instance }} is flapping: more than 4 failovers in 15 minutes"
          action: "Run `lvs-agent events` to see the reason for each state change."

      - alert: LVSAdvertsAreLate
        expr: |
          sum by (job, instance) (rate(lvs_vrrp_advert_lateness_seconds_count[5m]))
            - sum by (job, instance) (rate(lvs_vrrp_advert_lateness_seconds_bucket{le="0.1"}[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is overloaded and sends adverts more than 0.1 s late"
          action: Find what is using its CPUs, or use a longer `advertisement_interval`.

      - alert: LVSClientsCannotConnect
        # The agent has already confirmed this with repeated probes, so it needs no delay.
        expr: |
          max by (job, virtual_server, real_server, reason) (lvs_real_server_unanswered)
            and on (job, virtual_server) lvs_virtual_server_served == 0
        labels: { severity: critical }
        annotations:
          summary: "Clients of {{ $labels.virtual_server }} cannot connect to {{ $labels.real_server }} ({{ $labels.reason }})"
          action: "Run `lvs-agent status` on any director to see the remedy."

      - alert: LVSServerFailsItsClients
        # The server keeps its share of the clients. The delay lets a slow health check remove one that has merely crashed.
        expr: |
          max by (job, virtual_server, real_server, reason) (lvs_real_server_unanswered)
            unless on (job, virtual_server) ALERTS{alertname="LVSClientsCannotConnect"}
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Some clients of {{ $labels.virtual_server }} cannot connect, because they are sent to {{ $labels.real_server }} ({{ $labels.reason }})"
          action: "Run `lvs-agent status` on any director to see the remedy."

      - alert: LVSServiceIsNotServed
        expr: |
          min by (job, virtual_server) (lvs_virtual_server_served) == 0
            unless on (job, virtual_server) lvs_real_server_unanswered
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Clients cannot reach {{ $labels.virtual_server }}"
          action: "Run `lvs-agent status` on any director to see the cause."

      - alert: LVSServiceIsNotRedundant
        expr: |
          min by (job, virtual_server) (lvs_virtual_server_redundant) == 0
            unless min by (job, virtual_server) (lvs_virtual_server_served) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "No second director is ready for {{ $labels.virtual_server }}"
          action: "Run `lvs-agent status` on any director to see the cause. Do not reboot the active one."

      - alert: LVSAddressIsNotServed
        expr: |
          (min by (job, exported_instance) (lvs_vrrp_instance_served) == 0
            and sum by (job, exported_instance) (lvs_vrrp_instance_state{state="active"}) == 1)
          or (min by (job, anycast_address) (lvs_anycast_address_served) == 0
            and sum by (job, anycast_address) (lvs_anycast_address_state{state="advertised"}) > 0)
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Clients of {{ $labels.exported_instance }}{{ $labels.anycast_address }} reach a director that cannot serve them"
          action: "Run `lvs-agent status` on any director to see the cause."

      - alert: LVSOutageIsSuspected
        # The gauges of the affected objects are absent, because the directors have evidence of trouble but no proof.
        expr: max by (job) (lvs_serving_problems{code="serving_unknown"}) > 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Clients of {{ $labels.job }} may not be served"
          action: "Test the VIPs as a client. `lvs-agent status` on any director shows the evidence, such as a failing script or a lost router."

      - alert: LVSAddressIsNotRedundant
        # LVSServiceIsNotRedundant and LVSDirectorCannotTakeOver cover the excluded cases.
        expr: |
          min by (job, exported_instance) (lvs_vrrp_instance_redundant) == 0
            unless min by (job, exported_instance) (lvs_vrrp_instance_served) == 0
            unless on (job) lvs_virtual_server_redundant == 0
            unless on (job, exported_instance) (lvs_vrrp_instance_state{state="fault"} == 1
              unless ignoring (state) lvs_vrrp_instance_standby == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "No second director is ready for {{ $labels.exported_instance }}"
          action: "Run `lvs-agent status` on any director to see the cause. Do not reboot the active one."

      - alert: LVSBackupIsInDoubt
        # The alerts above cover a backup that is known not to be ready.
        expr: |
          max by (job) (lvs_serving_problems{code="not_redundant"}) > 0
            unless on (job) (lvs_virtual_server_redundant == 0 or lvs_vrrp_instance_redundant == 0)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "A backup director of {{ $labels.job }} may not be able to serve"
          action: "Run `lvs-agent status` on any director to see the cause. Do not reboot the active one."

      - alert: LVSDatabaseHasTwoPrimaries
        expr: max by (job) (lvs_serving_problems{code="multiple_primaries"}) > 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "Several databases behind {{ $labels.job }} have the primary role"
          action: "Run `lvs-agent status` on any director to see which, and demote all but one."

      - alert: LVSClusterIsInconsistent
        expr: max by (job, code) (lvs_serving_problems{code!~"not_served|serving_unknown|not_redundant|multiple_primaries"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The directors of {{ $labels.job }} report {{ $labels.code }}"
          action: "Run `lvs-agent status` on each director for details."

      - alert: LVSAnycastIsNotAdvertised
        expr: sum by (job, anycast_address) (lvs_anycast_address_state{state="advertised"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No healthy director advertises {{ $labels.anycast_address }}"
          action: "Run `lvs-agent status` on each director to see the cause."

      - alert: LVSBGPPeerIsDown
        expr: lvs_bgp_peer_up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no BGP session with {{ $labels.bgp_peer }}"
          action: "Run `lvs-agent status` on that director to see the cause."

      - alert: LVSBFDIsDown
        expr: lvs_bgp_peer_bfd_down == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "BFD between {{ $labels.instance }} and {{ $labels.bgp_peer }} is down, so a failure would be detected late"
          action: "Enable BFD for this neighbor on the router, and allow UDP port 3784, or 4784 with multihop."

      - alert: LVSHookFails
        expr: lvs_hook_failing == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "Hook {{ $labels.hook }} fails on {{ $labels.instance }}"
          action: "Run `lvs-agent status` on that director to see the last error."

      - alert: LVSServiceIsDown
        expr: max by (job, virtual_server) (lvs_virtual_server_up) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.virtual_server }} is down: too few of its real servers are healthy"
          action: "Run `lvs-agent status` to see why the health checks fail."

      - alert: LVSServiceFailsOpen
        # A backup that fails open has no clients. LVSBackupIsInDoubt covers it.
        expr: |
          max by (job, virtual_server) (lvs_virtual_server_failing_open) == 1
            unless min by (job, virtual_server) (lvs_virtual_server_served) == 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.virtual_server }} sends traffic to servers that fail their health checks"
          action: "Test the service as a client. `lvs-agent status` shows why the checks fail."

      - alert: LVSChangeStaged
        expr: max by (job, virtual_server) (lvs_virtual_server_staged) == 1
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "A change to {{ $labels.virtual_server }} is incomplete, so its previous configuration is still in service"
          action: "Complete or revert the change, and run `terraform apply`. `lvs-agent status` shows whether it will be rolled back."

      - alert: LVSServiceUsesBackups
        expr: max by (job, virtual_server) (lvs_virtual_server_backups_active) == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.virtual_server }} runs on its backup servers"
          action: "`lvs-agent status` shows why the primary servers are below quorum."

      - alert: LVSChecksCannotRun
        expr: rate(lvs_check_local_errors_total[1m]) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot run health checks, so it would not notice a failed server"
          action: "Run `lvs-agent status` on that director to see which resource is exhausted."

      - alert: LVSRealServerIsDown
        expr: |
          max by (job, virtual_server, real_server) (lvs_real_server_healthy) == 0
            unless max by (job, virtual_server, real_server) (lvs_real_server_draining) == 1
            unless max by (job, virtual_server, real_server) (lvs_real_server_standby) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.real_server }} of {{ $labels.virtual_server }} has failed its checks for 5 minutes"
          action: "Run `lvs-agent status` to see why the health checks fail."

      - alert: LVSDriftStays
        expr: lvs_drift > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The kernel of {{ $labels.instance }} differs from the desired state
          action: "Run `lvs-agent status` to list the differences, and `terraform apply` to fix them."

      - alert: LVSDriftRecurs
        # The window outlasts the pause between two runs of an hourly job.
        expr: time() - (lvs_drift_recurred_timestamp_seconds > 0) < 2 * 3600
        labels: { severity: warning }
        annotations:
          summary: Another program keeps changing the kernel of {{ $labels.instance }}, and the agent keeps undoing that
          action: "Run `lvs-agent status` on that director to list the changes, and stop the program that makes them."

      - alert: LVSSyncHasStopped
        expr: |
          sum by (job, instance) (lvs_ipvs_sync_daemon_running) == 0
            and on (job) sum by (job) (lvs_ipvs_sync_daemon_running) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "Connection sync is not running on {{ $labels.instance }}, so the next failover will drop connections"
          action: "Run `lvs-agent status` on that director to see the cause."

      - alert: LVSCertificateEnds
        # Short-lived certificates only alert in the last quarter of their lifetime. They are normally renewed before that.
        expr: |
          lvs_certificate_expiry_timestamp_seconds - time() < 14 * 86400
            unless lvs_certificate_expiry_timestamp_seconds - time()
              > (lvs_certificate_expiry_timestamp_seconds - lvs_certificate_start_timestamp_seconds) / 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.file }} on {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          action: "Run `lvs-agent renew` or install a new bundle. For ca.pem, run `lvs-agent ca renew` first."

      - alert: LVSDirectorWarns
        expr: sum by (job, instance) ({__name__=~"lvs_(vrrp_instance_|virtual_server_)?warnings"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is running but reports warnings"
          action: "Run `lvs-agent status` on that director to see the warnings and how to fix them."
