# Alert rules for Prometheus. They expect one job for each cluster or tenant, whose name begins with `quorate`.
groups:
  - name: quorate
    rules:
      - alert: QuorateNodeDown
        expr: up{job=~"quorate.*"} == 0
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not answer Prometheus"
          runbook_url: docs/operate/alerts.md#quoratenodedown
      - alert: QuorateNoLeader
        # Only the nodes that hold a partition report on it. If all of them are down, it is known from the last day.
        expr: >-
          max by (job, partition) (quorate_partition_has_leader or 0 * max_over_time(quorate_partition_has_leader[1d])) == 0
          and on (job) quorate_partition_has_leader
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "Partition {{ $labels.partition }} has no leader"
          runbook_url: docs/operate/alerts.md#quoratenoleader
      - alert: QuorateNodeUnreachable
        expr: quorate_nodes_reached < quorate_nodes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} reaches only {{ $value }} nodes"
          runbook_url: docs/operate/alerts.md#quoratenodeunreachable
      - alert: QuorateNodeDoesNotVote
        expr: quorate_node_votes == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} does not vote"
          runbook_url: docs/operate/alerts.md#quoratenodedoesnotvote
      - alert: QuorateNodeDamaged
        expr: quorate_node_damaged == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A file in the data folder of {{ $labels.instance }} is damaged"
          runbook_url: docs/operate/alerts.md#quoratenodedamaged
      - alert: QuorateTenantMissing
        expr: quorate_tenants_missing > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The configuration of {{ $labels.instance }} lacks a tenant"
          runbook_url: docs/operate/alerts.md#quoratetenantmissing
      - alert: QuorateFrequentElections
        expr: max by (job, partition) (delta(quorate_partition_term[10m])) > 5
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "Partition {{ $labels.partition }} changes its leader again and again"
          runbook_url: docs/operate/alerts.md#quoratefrequentelections
      - alert: QuorateReplicaBehind
        expr: quorate_partition_lag_entries > 1000
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "{{ $labels.instance }} is {{ $value }} entries behind in partition {{ $labels.partition }}"
          runbook_url: docs/operate/alerts.md#quoratereplicabehind
      - alert: QuorateReplicaDiffers
        expr: max by (job, partition) (quorate_partition_replicas_differing) > 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "A replica of partition {{ $labels.partition }} has other rows than the rest"
          runbook_url: docs/operate/alerts.md#quoratereplicadiffers
      - alert: QuorateReplicasDisputed
        expr: max by (job, partition) (quorate_partition_disputed) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "The replicas of partition {{ $labels.partition }} differ, and no majority agrees"
          runbook_url: docs/operate/alerts.md#quoratereplicasdisputed
      - alert: QuorateSlowCommits
        expr: histogram_quantile(0.99, rate(quorate_commit_seconds_bucket[5m])) > 0.5
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "One commit in a hundred takes more than half a second on {{ $labels.instance }}"
          runbook_url: docs/operate/alerts.md#quorateslowcommits
      - alert: QuorateSlowDisk
        expr: rate(quorate_log_fsync_seconds_total[5m]) / rate(quorate_log_fsyncs_total[5m]) > 0.05
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A synced write takes {{ $value | humanizeDuration }} on {{ $labels.instance }}"
          runbook_url: docs/operate/alerts.md#quorateslowdisk
      - alert: QuorateDiskFillsUp
        expr: quorate_disk_free_bytes / quorate_disk_bytes < 0.2 or predict_linear(quorate_disk_free_bytes[6h], 2 * 86400) < 0
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The disk of {{ $labels.instance }} is nearly full, or will be in two days"
          runbook_url: docs/operate/alerts.md#quoratediskfillsup
      - alert: QuorateDiskFull
        expr: quorate_disk_full == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: "{{ $labels.instance }} refuses writes, because its disk is full"
          runbook_url: docs/operate/alerts.md#quoratediskfull
      - alert: QuorateBackupOld
        expr: time() - max by (job) (quorate_backup_newest_seconds) > 1.25 * max by (job) (quorate_backup_every_seconds)
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "The newest backup is {{ $value | humanizeDuration }} old"
          runbook_url: docs/operate/alerts.md#quoratebackupold
      - alert: QuorateBackupsFail
        expr: sum by (job) (increase(quorate_backup_failures_total[1h])) > 3
        labels: { severity: warning }
        annotations:
          summary: "Backups keep failing, perhaps only those of a created tenant"
          runbook_url: docs/operate/alerts.md#quoratebackupsfail
      - alert: QuorateLogNotShipped
        expr: time() - max by (job) (quorate_backup_shipped_seconds) > 90
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "A restore would lose the last {{ $value | humanizeDuration }}"
          runbook_url: docs/operate/alerts.md#quoratelognotshipped
      - alert: QuorateRemovalBehind
        expr: max by (job, partition) (quorate_removal_backlog) >= 10000
        for: 30m
        labels: { severity: warning }
        annotations:
          summary: "Partition {{ $labels.partition }} does not keep up with the removal of finished instances"
          runbook_url: docs/operate/alerts.md#quorateremovalbehind
      - alert: QuorateVersionsDiffer
        expr: count by (job) (count by (job, version) (quorate_node_build)) > 1
        for: 50m
        labels: { severity: warning }
        annotations:
          summary: "The nodes run {{ $value }} different releases"
          runbook_url: docs/operate/alerts.md#quorateversionsdiffer
      - alert: QuorateClockDiffers
        expr: abs(quorate_clock_ahead_seconds) > 5
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The clock of {{ $labels.instance }} is {{ $value }} seconds off"
          runbook_url: docs/operate/alerts.md#quorateclockdiffers
      - alert: QuorateCertificateExpires
        expr: quorate_certificate_left_seconds < 14 * 86400
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: "A certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          runbook_url: docs/operate/alerts.md#quoratecertificateexpires
      - alert: QuorateRequestsFail
        expr: sum by (job) (rate(quorate_requests_total{code=~"UNAVAILABLE|INTERNAL"}[5m])) / sum by (job) (rate(quorate_requests_total[5m])) > 0.05
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "{{ $value | humanizePercentage }} of the requests fail"
          runbook_url: docs/operate/alerts.md#quoraterequestsfail
      - alert: QuorateOverloaded
        expr: sum by (job) (rate(quorate_requests_turned_away_total[2m])) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The cluster turns {{ $value | humanize }} requests a second away"
          runbook_url: docs/operate/alerts.md#quorateoverloaded
      - alert: QuorateCompletionsTurnedAway
        expr: sum by (job) (rate(quorate_requests_turned_away_total{class="completion"}[2m])) > 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: "The cluster turns even the completions of tasks and jobs away"
          runbook_url: docs/operate/alerts.md#quoratecompletionsturnedaway
      - alert: QuorateTimersLate
        expr: min by (job, partition) (quorate_timers_late_seconds) > 60
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "Timers of partition {{ $labels.partition }} are {{ $value | humanizeDuration }} late"
          runbook_url: docs/operate/alerts.md#quoratetimerslate
      - alert: QuorateIncidentsRise
        # The count of a single replica also rises when it is copied to a node.
        expr: sum by (job) (delta(max by (job, partition) (quorate_incidents_open)[30m:1m])) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: "There are new incidents"
          runbook_url: docs/operate/alerts.md#quorateincidentsrise
      - alert: QuorateDeadLetters
        expr: sum by (job) (max by (job, partition) (quorate_dispatches_dead)) > 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "{{ $value }} calls to the outside have no attempts left"
          runbook_url: docs/operate/alerts.md#quoratedeadletters
      - alert: QuorateEndpointDown
        expr: max by (job, endpoint) (quorate_endpoint_breaker_open) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: "The endpoint {{ $labels.endpoint }} does not answer"
          runbook_url: docs/operate/alerts.md#quorateendpointdown
      - alert: QuorateInstancePanics
        expr: increase(quorate_instance_panics_total[15m]) > 0 or quorate_instances_quarantined > 0
        for: 1m
        labels: { severity: warning }
        annotations:
          summary: "The program has failed in an instance on {{ $labels.instance }}"
          runbook_url: docs/operate/alerts.md#quorateinstancepanics
