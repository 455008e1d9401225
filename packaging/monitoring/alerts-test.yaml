# For `promtool test rules`: a node that is well raises no alert, and one with every fault raises them all.
rule_files: [alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - { series: 'up{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_partition_has_leader{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_nodes{job="quorate"}', values: 3+0x70 }
      - { series: 'quorate_nodes_reached{job="quorate"}', values: 3+0x70 }
      - { series: 'quorate_node_votes{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_node_damaged{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_tenants_missing{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_partition_term{job="quorate"}', values: 4+0x30 5+0x40 }
      - { series: 'quorate_partition_lag_entries{job="quorate"}', values: 20+0x70 }
      - { series: 'quorate_commit_seconds_bucket{job="quorate",le="0.1"}', values: 0+600x70 }
      - { series: 'quorate_commit_seconds_bucket{job="quorate",le="1"}', values: 0+600x70 }
      - { series: 'quorate_commit_seconds_bucket{job="quorate",le="+Inf"}', values: 0+600x70 }
      - { series: 'quorate_log_fsync_seconds_total{job="quorate"}', values: 0+1x70 }
      - { series: 'quorate_log_fsyncs_total{job="quorate"}', values: 0+300x70 }
      - { series: 'quorate_disk_bytes{job="quorate"}', values: 100+0x70 }
      - { series: 'quorate_disk_free_bytes{job="quorate"}', values: 60+0x70 }
      - { series: 'quorate_disk_full{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_clock_ahead_seconds{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_certificate_left_seconds{job="quorate"}', values: 9000000+0x70 }
      - { series: 'quorate_requests_total{job="quorate",code="OK"}', values: 0+600x70 }
      - { series: 'quorate_requests_total{job="quorate",code="UNAVAILABLE"}', values: 0+1x70 }
      - { series: 'quorate_timers_late_seconds{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_incidents_open{job="quorate"}', values: 3+0x70 }
      - { series: 'quorate_dispatches_dead{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_endpoint_breaker_open{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_instance_panics_total{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_requests_turned_away_total{job="quorate",class="completion"}', values: 0+0x70 }
      - { series: 'quorate_partition_replicas_differing{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_partition_disputed{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_removal_backlog{job="quorate"}', values: 50+0x70 }
      - { series: 'quorate_backup_every_seconds{job="quorate"}', values: 600+0x70 }
      - { series: 'quorate_backup_newest_seconds{job="quorate"}', values: 0+60x70 }
      - { series: 'quorate_backup_shipped_seconds{job="quorate"}', values: 0+60x70 }
      - { series: 'quorate_backup_failures_total{job="quorate"}', values: 0+0x30 1+0x40 }
      - { series: 'quorate_node_build{job="quorate",version="a"}', values: 1+0x70 }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 1h, exp_samples: [] }
  - interval: 1m
    input_series:
      - { series: 'up{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_partition_has_leader{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_nodes{job="quorate"}', values: 3+0x70 }
      - { series: 'quorate_nodes_reached{job="quorate"}', values: 2+0x70 }
      - { series: 'quorate_node_votes{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_node_damaged{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_tenants_missing{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_partition_term{job="quorate"}', values: 1+2x70 }
      - { series: 'quorate_partition_lag_entries{job="quorate"}', values: 5000+0x70 }
      - { series: 'quorate_commit_seconds_bucket{job="quorate",le="0.1"}', values: 0+0x70 }
      - { series: 'quorate_commit_seconds_bucket{job="quorate",le="1"}', values: 0+600x70 }
      - { series: 'quorate_commit_seconds_bucket{job="quorate",le="+Inf"}', values: 0+600x70 }
      - { series: 'quorate_log_fsync_seconds_total{job="quorate"}', values: 0+30x70 }
      - { series: 'quorate_log_fsyncs_total{job="quorate"}', values: 0+300x70 }
      - { series: 'quorate_disk_bytes{job="quorate"}', values: 100+0x70 }
      - { series: 'quorate_disk_free_bytes{job="quorate"}', values: 10+0x70 }
      - { series: 'quorate_disk_full{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_clock_ahead_seconds{job="quorate"}', values: -9+0x70 }
      - { series: 'quorate_certificate_left_seconds{job="quorate"}', values: 3600+0x70 }
      - { series: 'quorate_requests_total{job="quorate",code="OK"}', values: 0+600x70 }
      - { series: 'quorate_requests_total{job="quorate",code="UNAVAILABLE"}', values: 0+600x70 }
      - { series: 'quorate_timers_late_seconds{job="quorate"}', values: 300+60x70 }
      - { series: 'quorate_incidents_open{job="quorate"}', values: 0+1x70 }
      - { series: 'quorate_dispatches_dead{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_endpoint_breaker_open{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_instance_panics_total{job="quorate"}', values: 0+1x70 }
      - { series: 'quorate_requests_turned_away_total{job="quorate",class="completion"}', values: 0+600x70 }
      - { series: 'quorate_partition_replicas_differing{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_partition_disputed{job="quorate"}', values: 1+0x70 }
      - { series: 'quorate_removal_backlog{job="quorate"}', values: 10000+0x70 }
      - { series: 'quorate_backup_every_seconds{job="quorate"}', values: 600+0x70 }
      - { series: 'quorate_backup_newest_seconds{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_backup_shipped_seconds{job="quorate"}', values: 0+0x70 }
      - { series: 'quorate_backup_failures_total{job="quorate"}', values: 0+1x70 }
      - { series: 'quorate_node_build{job="quorate",version="a"}', values: 1+0x70 }
      - { series: 'quorate_node_build{job="quorate",version="b"}', values: 1+0x70 }
    promql_expr_test:
      - expr: count by (alertname) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples:
          - { labels: '{alertname="QuorateNodeDown"}', value: 1 }
          - { labels: '{alertname="QuorateNoLeader"}', value: 1 }
          - { labels: '{alertname="QuorateNodeUnreachable"}', value: 1 }
          - { labels: '{alertname="QuorateNodeDoesNotVote"}', value: 1 }
          - { labels: '{alertname="QuorateNodeDamaged"}', value: 1 }
          - { labels: '{alertname="QuorateTenantMissing"}', value: 1 }
          - { labels: '{alertname="QuorateFrequentElections"}', value: 1 }
          - { labels: '{alertname="QuorateReplicaBehind"}', value: 1 }
          - { labels: '{alertname="QuorateReplicaDiffers"}', value: 1 }
          - { labels: '{alertname="QuorateReplicasDisputed"}', value: 1 }
          - { labels: '{alertname="QuorateSlowCommits"}', value: 1 }
          - { labels: '{alertname="QuorateSlowDisk"}', value: 1 }
          - { labels: '{alertname="QuorateDiskFillsUp"}', value: 1 }
          - { labels: '{alertname="QuorateDiskFull"}', value: 1 }
          - { labels: '{alertname="QuorateBackupOld"}', value: 1 }
          - { labels: '{alertname="QuorateBackupsFail"}', value: 1 }
          - { labels: '{alertname="QuorateLogNotShipped"}', value: 1 }
          - { labels: '{alertname="QuorateRemovalBehind"}', value: 1 }
          - { labels: '{alertname="QuorateVersionsDiffer"}', value: 1 }
          - { labels: '{alertname="QuorateClockDiffers"}', value: 1 }
          - { labels: '{alertname="QuorateCertificateExpires"}', value: 1 }
          - { labels: '{alertname="QuorateRequestsFail"}', value: 1 }
          - { labels: '{alertname="QuorateOverloaded"}', value: 1 }
          - { labels: '{alertname="QuorateCompletionsTurnedAway"}', value: 1 }
          - { labels: '{alertname="QuorateTimersLate"}', value: 1 }
          - { labels: '{alertname="QuorateIncidentsRise"}', value: 1 }
          - { labels: '{alertname="QuorateDeadLetters"}', value: 1 }
          - { labels: '{alertname="QuorateEndpointDown"}', value: 1 }
          - { labels: '{alertname="QuorateInstancePanics"}', value: 1 }
  # Partition 1 is copied to another node, and then all nodes that hold it are lost.
  - interval: 1m
    input_series:
      - { series: 'quorate_partition_has_leader{job="quorate",instance="1",partition="0"}', values: 1+0x70 }
      - { series: 'quorate_partition_has_leader{job="quorate",instance="2",partition="1"}', values: 1+0x50 stale }
      - { series: 'quorate_incidents_open{job="quorate",instance="2",partition="1"}', values: 3+0x50 stale }
      - { series: 'quorate_incidents_open{job="quorate",instance="3",partition="1"}', values: _x20 0 3+0x29 stale }
    promql_expr_test:
      - { expr: ALERTS, eval_time: 45m, exp_samples: [] }
      - expr: count by (alertname, partition) (ALERTS{alertstate="firing"})
        eval_time: 1h
        exp_samples: [{ labels: '{alertname="QuorateNoLeader",partition="1"}', value: 1 }]
