# Alerts for Prometheus. Scrape every node, with one job for each swarm, and name this file under rule_files.
# Every manager exports the swarm's state, but only the leader's is current. Dropping the targets' own labels keeps an alert across
# an election.
groups:
  - name: swarmnet
    rules:
      - alert: SwarmNodeDown
        expr: >-
          max by (job, swarm_node_name) (swarmnet_node_down
            and on (job, instance) swarm_manager_leader == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Node {{ $labels.swarm_node_name }} is down. Run `swarm why {{ $labels.swarm_node_name }}`."
      - alert: SwarmNodeUnfit
        expr: >-
          max by (job, condition) (swarmnet_nodes_unfit > 0
            and on (job, instance) swarm_manager_leader == 1)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "Nodes with the condition {{ $labels.condition }} get no tasks. Run `swarm why`."
      - alert: SwarmNodeProblem
        expr: >-
          max by (job, kind) (swarmnet_nodes_problems > 0
            and on (job, instance) swarm_manager_leader == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nodes report a problem of the kind {{ $labels.kind }}. Run `swarm doctor`."
      - alert: SwarmHasNoLeader
        expr: >-
          max by (job) (swarm_manager_leader) == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No scraped node is the leader. Run `swarm node ls` on a manager."
      - alert: SwarmIsNotScraped
        expr: >-
          absent(swarm_manager_leader)
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "No node of any swarm is scraped, so no other alert can fire."
      - alert: SwarmManagerUnreachable
        expr: >-
          max by (job, state) (swarmnet_managers{state="unreachable"} > 0
            and on (job, instance) swarm_manager_leader == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The leader cannot reach {{ $value }} of the managers, so the quorum is at risk. Run `swarm node ls`."
      - alert: SwarmServiceLacksTasks
        expr: >-
          max by (job, swarm_service_name) (swarmnet_service_tasks_running < swarmnet_service_tasks_desired
            and on (job, instance) swarm_manager_leader == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Service {{ $labels.swarm_service_name }} lacks tasks. Run `swarm why {{ $labels.swarm_service_name }}`."
      # Every manager counts each failure, so these two rules need no leader. The shorter range keeps one burst from firing the alert.
      - alert: SwarmServiceKeepsFailing
        expr: >-
          max by (job, swarm_service_name) (increase(swarmnet_service_tasks_failed_total[15m]) >= 3
            and increase(swarmnet_service_tasks_failed_total[4m]) > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Tasks of {{ $labels.swarm_service_name }} keep failing. Run `swarm why {{ $labels.swarm_service_name }}`."
      - alert: SwarmServiceOutOfMemory
        expr: >-
          max by (job, swarm_service_name) (increase(swarmnet_service_tasks_oom_kills_total[10m])) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "A process of {{ $labels.swarm_service_name }} was killed for memory. Run `swarm why {{ $labels.swarm_service_name }}`."
      # The range is shorter than "for", so that the pause in which a task moves fires nothing.
      - alert: SwarmPortRefusesClients
        expr: >-
          sum by (job, swarm_service_name, server_port, network_transport) (rate(swarmnet_port_connections_refused_total[2m])) > 0
        for: 4m
        labels: {severity: critical}
        annotations:
          summary: "Port {{ $labels.server_port }} finds no task. Run `swarm why {{ $labels.swarm_service_name }}`."
      - alert: SwarmPortTableAlmostFull
        expr: >-
          swarmnet_port_table_used_ratio >= 0.8
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The table {{ $labels.table }} on {{ $labels.instance }} is at least 80 % full. Run `swarm doctor`."
      - alert: SwarmFloatingAddressNotHeld
        expr: >-
          max by (job, address) (swarmnet_floating_address_held == 0
            and on (job, instance) swarm_manager_leader == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No node holds the floating address {{ $labels.address }}. Run `swarm why`."
      - alert: SwarmFloatingAddressProblem
        expr: >-
          max by (job, address) (swarmnet_floating_address_problems > 0
            and on (job, instance) swarm_manager_leader == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The floating address {{ $labels.address }} or one of its candidates has a problem. Run `swarm why`."
      - alert: SwarmJobFailed
        expr: >-
          max by (job, swarm_service_name) (swarmnet_service_job_failed == 1
            and on (job, instance) swarm_manager_leader == 1)
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Job {{ $labels.swarm_service_name }} has failed. Run `swarm why {{ $labels.swarm_service_name }}`."
      - alert: SwarmTaskWaitsForVolume
        expr: >-
          max by (job, swarm_service_name) (swarmnet_service_tasks_waiting_for_volume > 0
            and on (job, instance) swarm_manager_leader == 1)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: "Service {{ $labels.swarm_service_name }} waits for a volume. Run `swarm why {{ $labels.swarm_service_name }}`."
      - alert: SwarmVolumeLostWrites
        expr: >-
          max by (job, volume, kept_on, since) (swarmnet_volume_lost_seconds > 0
            and on (job, instance) swarm_manager_leader == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: >-
            Volume {{ $labels.volume }} lost {{ $value | humanizeDuration }} of writes from {{ $labels.since }},
            which are kept on {{ $labels.kept_on }}. Run `swarm why`.
      - alert: SwarmStandbyCopyOverdue
        expr: >-
          max by (job, swarm_service_name, volume) (swarmnet_volume_standby_overdue == 1
            and on (job, instance) swarm_manager_leader == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Volume {{ $labels.volume }} has no recent standby copy. Run `swarm why {{ $labels.swarm_service_name }}`."
      - alert: SwarmStackBackupOverdue
        expr: >-
          max by (job, stack) (swarmnet_stack_backup_age_seconds > 30 * 3600 and on (job, instance) swarm_manager_leader == 1)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The last complete backup of {{ $labels.stack }} is {{ $value | humanizeDuration }} old. See the log of its timer."
      - alert: SwarmCertificateNotRenewed
        expr: >-
          swarmnet_certificate_remaining_seconds{kind="node"} < swarmnet_certificate_lifetime_seconds / 6
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} was not renewed. Run `swarm doctor`."
      - alert: SwarmRootCertificateExpires
        expr: >-
          min by (job, kind) (swarmnet_certificate_remaining_seconds{kind="root"}) < 90 * 86400
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The root certificate expires within 90 days. Run `swarm ca --rotate`."
      - alert: SwarmDiskAlmostFull
        expr: >-
          swarmnet_disk_used_ratio > 0.9
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} is more than 90 % full. Run `swarm system df` there."
      - alert: SwarmRaftDiskFull
        expr: >-
          swarmnet_raft_disk_full == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Manager {{ $labels.instance }} has no room for its log. Free some space there."
