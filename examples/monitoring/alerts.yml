# What somebody has to know about the directors of a cluster. Each cluster is a job of Prometheus, with all of its directors.
groups:
  - name: lvs
    interval: 15s # as often as the directors are asked
    rules:
      - alert: LVSNoDirectorAnswers
        expr: max by (job) (up) == 0 and on (job) group by (job) (last_over_time(lvs_agent_info[1d]))
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: No director of {{ $labels.job }} answers
          action: "Look whether clients are served. Then `systemctl status lvs-agent` on each director."

      - alert: LVSAddressHasNoDirector
        expr: sum by (job, exported_instance) (lvs_vrrp_instance_state{state="active"}) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: No director that answers has the addresses of {{ $labels.exported_instance }}
          action: "`lvs-agent status` on each director says why it is not active."

      - alert: LVSAddressHasTwoDirectors
        expr: sum by (job, exported_instance) (lvs_vrrp_instance_state{state="active"}) > 1
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $value }} directors have the addresses of {{ $labels.exported_instance }}"
          action: They do not hear one another. `lvs-agent doctor` on each of them says why.

      - alert: LVSDirectorIsAway
        expr: up == 0 and on (job) group by (job) (last_over_time(lvs_agent_info[1d]))
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer. If another director fails, too, nobody is left"
          action: "`systemctl status lvs-agent` on that director."

      - alert: LVSDirectorIsDegraded
        expr: lvs_agent_degraded == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has lost its state, and takes part in no election. If another director fails, too, nobody is left"
          action: "`lvs-agent restore --from BACKUP` there."

      - alert: LVSDirectorHasNoIPVS
        expr: lvs_ipvs_available == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: The kernel of {{ $labels.instance }} has no IPVS, so no service works while that director is active
          action: "`modprobe ip_vs` there, or boot a kernel that has it."

      - alert: LVSDirectorCannotTakeOver
        expr: lvs_vrrp_instance_state{state="fault"} == 1
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} cannot take over {{ $labels.exported_instance }}"
          action: "`lvs-agent status` there says why."

      - alert: LVSRoleFlaps
        expr: sum by (job, exported_instance) (increase(lvs_vrrp_became_active_total[15m])) > 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.exported_instance }} has changed its director again and again for a quarter of an hour"
          action: "`lvs-agent events` names the reason of each change."

      - alert: LVSAdvertsAreLate
        expr: |
          sum by (job, instance) (rate(lvs_vrrp_advert_lateness_seconds_count[5m]))
            - sum by (job, instance) (rate(lvs_vrrp_advert_lateness_seconds_bucket{le="0.1"}[5m])) > 0.01
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is so busy that it sends adverts more than 0.1 s late"
          action: Find what takes its processors, or use a longer `advertisement_interval`.

      - alert: LVSServiceIsNotServed
        expr: min by (job, virtual_server) (lvs_virtual_server_served) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "Clients cannot reach {{ $labels.virtual_server }}"
          action: "`lvs-agent status` on any director shows why."

      - alert: LVSServiceIsNotRedundant
        expr: |
          min by (job, virtual_server) (lvs_virtual_server_redundant) == 0
            unless min by (job, virtual_server) (lvs_virtual_server_served) == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "No second director is ready for {{ $labels.virtual_server }}"
          action: "`lvs-agent status` on any director shows why. Do not reboot the active one."

      - alert: LVSClusterIsInconsistent
        expr: max by (job, code) (lvs_serving_problems{code!~"not_served|not_redundant"}) > 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "The directors of {{ $labels.job }} report {{ $labels.code }}"
          action: "`lvs-agent status` on each director shows the details."

      - alert: LVSAnycastIsNotAdvertised
        expr: sum by (job, anycast_address) (lvs_anycast_address_state{state="advertised"}) == 0
        for: 30s
        labels: { severity: critical }
        annotations:
          summary: "No healthy director advertises {{ $labels.anycast_address }}"
          action: "`lvs-agent status` on each director shows why."

      - alert: LVSBGPPeerIsDown
        expr: lvs_bgp_peer_up == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} has no BGP session with {{ $labels.bgp_peer }}"
          action: "`lvs-agent status` there shows why."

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
          action: "`lvs-agent status` there shows the last error."

      - alert: LVSServiceIsDown
        expr: max by (job, virtual_server) (lvs_virtual_server_up) == 0
        for: 15s
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.virtual_server }} is out of service: too few of its real servers answer"
          action: "`lvs-agent status` says what its checks hear."

      - alert: LVSServiceFailsOpen
        expr: max by (job, virtual_server) (lvs_virtual_server_failing_open) == 1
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
          summary: "A change of {{ $labels.virtual_server }} is incomplete, and its previous configuration expires within 24 hours"
          action: "Complete or revert the change, and run `terraform apply`. `lvs-agent status` shows the deadline."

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
          action: "`lvs-agent status` there names the resource that has run out."

      - alert: LVSRealServerIsDown
        expr: |
          max by (job, virtual_server, real_server) (lvs_real_server_healthy) == 0
            unless max by (job, virtual_server, real_server) (lvs_real_server_draining) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.real_server }} of {{ $labels.virtual_server }} has failed its checks for 5 minutes"
          action: "`lvs-agent status` says what its checks hear."

      - alert: LVSDriftStays
        expr: lvs_drift > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The kernel of {{ $labels.instance }} differs from what Terraform asked for
          action: "`lvs-agent status` names the differences, and `terraform apply` ends them."

      - alert: LVSSyncHasStopped
        expr: |
          sum by (job, instance) (lvs_ipvs_sync_daemon_running) == 0
            and on (job) sum by (job) (lvs_ipvs_sync_daemon_running) > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not take part in connection sync, so connections end with the next takeover"
          action: "`lvs-agent status` there says why."

      - alert: LVSCertificateEnds
        # A certificate that lives for a day is renewed long before its last quarter.
        expr: |
          lvs_certificate_expiry_timestamp_seconds - time() < 14 * 86400
            unless lvs_certificate_expiry_timestamp_seconds - time()
              > (lvs_certificate_expiry_timestamp_seconds - lvs_certificate_start_timestamp_seconds) / 4
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.file }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}"
          action: "`lvs-agent renew` renews it."

      - alert: LVSDirectorWarns
        expr: sum by (job, instance) ({__name__=~"lvs_(vrrp_instance_|virtual_server_)?warnings"}) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does its work, and something is wrong there"
          action: "`lvs-agent status` says what, and how to mend it."
