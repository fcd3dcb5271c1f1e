# Each alert of deploy/prometheus, first silent and then firing, in Prometheus' own test format:
#   promtool test rules tests/repo/alerts_test.yml
# `0x20 1x100` is 0 for 20 samples more, then 1 for 100 more; `_` is no sample: a dead program shows
# none. A sample comes every 30 s, so `_x40 0x60` begins at minute 20.
rule_files: [../../deploy/prometheus/assent-alerts.yml]
evaluation_interval: 30s
tests:
  - name: a healthy cluster fires no alert for an hour
    interval: 30s
    input_series:
      - {series: 'up{job="assentd", cluster="a", instance="1"}', values: '1x120'}
      - {series: 'up{job="assentd", cluster="a", instance="2"}', values: '1x120'}
      - {series: 'up{job="assentd", cluster="a", instance="3"}', values: '1x120'}
      - {series: 'up{job="assent-agent", cluster="a", instance="4"}', values: '1x120'}
      - {series: 'assent_leader{cluster="a", instance="1"}', values: '1x60 0x60'}
      - {series: 'assent_leader{cluster="a", instance="2"}', values: '0x60 1x60'}
      - {series: 'assent_leader{cluster="a", instance="3"}', values: '0x120'}
      - {series: 'assent_voters{cluster="a", instance="1"}', values: '3x120'}
      - {series: 'assent_voters{cluster="a", instance="2"}', values: '3x120'}
      - {series: 'assent_voters{cluster="a", instance="3"}', values: '3x120'}
      - {series: 'assent_voters_reachable{cluster="a", instance="1"}', values: '3x60 0x60'}
      - {series: 'assent_voters_reachable{cluster="a", instance="2"}', values: '0x60 3x60'}
      - {series: 'assent_voters_reachable{cluster="a", instance="3"}', values: '0x120'}
      - {series: 'assent_resource_agents{cluster="a", instance="1", resource="pg"}', values: '1x120'}
      - {series: 'assent_in_doubt_oldest_seconds{cluster="a", instance="1", resource="pg"}', values: '0 0.01 0 0.2 0x115'}
      - {series: 'assent_heuristic_transactions{cluster="a", instance="1"}', values: '0x120'}
      - {series: 'assent_health_findings{cluster="a", instance="1", code="state_unknown", state="unknown"}', values: '0x120'}
      - {series: 'assent_last_backup_timestamp_seconds{cluster="a", instance="1"}', values: '1x120'}
      - {series: 'assent_commit_seconds_bucket{cluster="a", instance="1", le="0.01"}', values: '0+1000x120'}
      - {series: 'assent_commit_seconds_bucket{cluster="a", instance="1", le="+Inf"}', values: '0+1001x120'}
      - {series: 'assent_log_fsync_seconds_bucket{cluster="a", instance="1", le="0.01"}', values: '0+500x120'}
      - {series: 'assent_log_fsync_seconds_bucket{cluster="a", instance="1", le="+Inf"}', values: '0+501x120'}
      - {series: 'assent_transactions_total{cluster="a", instance="1", outcome="committed"}', values: '0+1000x120'}
      - {series: 'assent_transactions_total{cluster="a", instance="1", outcome="aborted"}', values: '0+50x120'}
      - {series: 'assent_transactions_aborted_total{cluster="a", instance="1", cause="client_rollback"}', values: '0+40x120'}
      - {series: 'assent_transactions_aborted_total{cluster="a", instance="1", cause="branch_voted_no"}', values: '0+10x120'}
      - {series: 'assent_data_dir_size_bytes{cluster="a", instance="1"}', values: '100000000x120'}
      - {series: 'assent_data_dir_free_bytes{cluster="a", instance="1"}', values: '70000000-100x120'}
      - {series: 'assent_agent_linked_to_leader{cluster="a", instance="4"}', values: '1x120'}
      - {series: 'assent_agent_resource_served{cluster="a", instance="4", resource="pg"}', values: '1x120'}
      - {series: 'assent_agent_committed_branches_missing_total{cluster="a", instance="4", resource="pg"}', values: '0x120'}
      - {series: 'assent_agent_sessions_in_use{cluster="a", instance="4", resource="pg"}', values: '12x120'}
      - {series: 'assent_agent_sessions_max{cluster="a", instance="4", resource="pg"}', values: '64x120'}
      - {series: 'assent_agent_listed_branches{cluster="a", instance="4", resource="pg"}', values: '12x120'}
      - {series: 'assent_agent_prepared_max{cluster="a", instance="4", resource="pg"}', values: '200x120'}
      - {series: 'assent_outbox_up{cluster="a", instance="4", resource="pg", destination="events"}', values: '1x120'}
      - {series: 'assent_outbox_oldest_age_seconds{cluster="a", instance="4", resource="pg", destination="events"}', values: '0 0.04 90 0x117'}
      - {series: 'process_open_fds{job="assentd", cluster="a", instance="1"}', values: '80x120'}
      - {series: 'process_max_fds{job="assentd", cluster="a", instance="1"}', values: '1024x120'}
    promql_expr_test:
      - {eval_time: 5m, expr: 'count(ALERTS) or vector(0)', exp_samples: [{value: 0}]}
      - {eval_time: 59m, expr: 'count(ALERTS) or vector(0)', exp_samples: [{value: 0}]}

  - name: cluster a has no leader, and a leader of cluster b doesn't hide it
    interval: 30s
    input_series:
      - {series: 'up{job="assentd", cluster="a", instance="1"}', values: '1x20 0x40'}
      - {series: 'assent_leader{cluster="a", instance="1"}', values: '1x20 _x40'}
      - {series: 'up{job="assentd", cluster="b", instance="2"}', values: '1x60'}
      - {series: 'assent_leader{cluster="b", instance="2"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="AssentNobodyLeads"}', exp_samples: []}
      - eval_time: 25m
        expr: 'ALERTS{alertname="AssentNobodyLeads"}'
        exp_samples:
          - {labels: 'ALERTS{alertname="AssentNobodyLeads", alertstate="firing", severity="critical", cluster="a"}', value: 1}

  - name: all nodes run, and none leads
    interval: 30s
    input_series:
      - {series: 'up{job="assentd", cluster="a", instance="1"}', values: '1x60'}
      - {series: 'assent_leader{cluster="a", instance="1"}', values: '1x20 0x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentNobodyLeads", alertstate="firing"})', exp_samples: []}
      - {eval_time: 25m, expr: 'count(ALERTS{alertname="AssentNobodyLeads", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: the assentd job is missing or misnamed
    interval: 30s
    input_series: [{series: 'up{job="something"}', values: '1x60'}]
    promql_expr_test:
      - {eval_time: 25m, expr: 'count(ALERTS{alertname="AssentNobodyLeads", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: etcd raises its alarms
    interval: 30s
    input_series:
      - {series: 'assent_etcd_no_space{cluster="a", instance="1"}', values: '0x20 1x40'}
      - {series: 'assent_etcd_alarm{cluster="a", instance="1", alarm="NOSPACE"}', values: '0x20 1x40'}
      - {series: 'assent_etcd_alarm{cluster="a", instance="1", alarm="CORRUPT"}', values: '0x30 1x30'}
    promql_expr_test:
      - {eval_time: 8m, expr: 'count(ALERTS{alertname=~"AssentEtcd.*"})', exp_samples: []}
      - {eval_time: 12m, expr: 'count(ALERTS{alertname="AssentEtcdWithoutSpace", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 12m, expr: 'count(ALERTS{alertname="AssentEtcdAlarm", alertstate="firing"})', exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AssentEtcdAlarm", alertstate="firing", alarm="CORRUPT"})', exp_samples: [{value: 1}]}

  - name: an agent can't be scraped
    interval: 30s
    input_series:
      - {series: 'up{job="assent-agent", cluster="a", instance="4"}', values: '1x20 0x40'}
      - {series: 'up{job="something", instance="5"}', values: '0x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentTargetDown"})', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentTargetDown", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: losing one of three voters fires; one of five does not
    interval: 30s
    input_series:
      - {series: 'assent_leader{cluster="a", instance="1"}', values: '1x60'}
      - {series: 'assent_voters{cluster="a", instance="1"}', values: '3x60'}
      - {series: 'assent_voters_reachable{cluster="a", instance="1"}', values: '3x20 2x40'}
      - {series: 'assent_leader{cluster="b", instance="1"}', values: '1x60'}
      - {series: 'assent_voters{cluster="b", instance="1"}', values: '5x60'}
      - {series: 'assent_voters_reachable{cluster="b", instance="1"}', values: '5x20 4x40'}
      - {series: 'assent_leader{cluster="alone", instance="1"}', values: '1x60'}
      - {series: 'assent_voters{cluster="alone", instance="1"}', values: '1x60'}
      - {series: 'assent_voters_reachable{cluster="alone", instance="1"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentNoNodeToSpare"})', exp_samples: []}
      - eval_time: 15m
        expr: 'count by (cluster) (ALERTS{alertname="AssentNoNodeToSpare", alertstate="firing"})'
        exp_samples: [{labels: '{cluster="a"}', value: 1}]

  - name: an etcd member is unreachable
    interval: 30s
    input_series:
      - {series: 'assent_etcd_server_up{cluster="a", instance="1", server="x:2379"}', values: '1x20 0x40'}
      - {series: 'assent_etcd_server_up{cluster="a", instance="2", server="x:2379"}', values: '1x30 0x30'}
    promql_expr_test:
      - {eval_time: 14m, expr: 'count(ALERTS{alertname="AssentEtcdServerDown"})', exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AssentEtcdServerDown", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: an agent has lost the leader, and its database refuses it
    interval: 30s
    input_series:
      - {series: 'assent_agent_linked_to_leader{cluster="a", instance="4"}', values: '1x20 0x40'}
      - {series: 'assent_agent_resource_served{cluster="a", instance="4", resource="pg"}', values: '1x20 0x40'}
      - {series: 'assent_agent_resource_served{cluster="a", instance="4", resource="my"}', values: '1x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname=~"AssentAgent.*|AssentResource.*"})', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentAgentWithoutLeader", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentResourceNotServed", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: one branch waits for its database while others come and go
    interval: 30s
    input_series:
      - {series: 'assent_in_doubt_oldest_seconds{cluster="a", instance="1", resource="pg"}', values: '0x20 0+30x40'}
      - {series: 'assent_in_doubt_oldest_seconds{cluster="a", instance="1", resource="my"}', values: '0.1x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentBranchesInDoubt"})', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentBranchesInDoubt", alertstate="firing", resource="pg"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentBranchesInDoubt", resource="my"})', exp_samples: []}

  - name: a hazard
    interval: 30s
    input_series: [{series: 'assent_heuristic_transactions{cluster="a", instance="1"}', values: '0x20 1x40'}]
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentHeuristicOutcome"})', exp_samples: []}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="AssentHeuristicOutcome", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a database has lost commits, until its agent is started again
    interval: 30s
    input_series: [{series: 'assent_agent_committed_branches_missing_total{cluster="a", instance="4", resource="pg"}', values: '0x20 2x20 0x20'}]
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentCommitsMissing"})', exp_samples: []}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="AssentCommitsMissing", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 25m, expr: 'count(ALERTS{alertname="AssentCommitsMissing"})', exp_samples: []}

  - name: commits_lost fires at once
    interval: 30s
    input_series: [{series: 'assent_health_findings{cluster="a", instance="1", code="commits_lost", subject="x"}', values: '_x20 1x19 stale'}]
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentCommitsLost"})', exp_samples: []}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="AssentCommitsLost", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: server_refused fires at once
    interval: 30s
    input_series: [{series: 'assent_health_findings{cluster="a", instance="1", code="server_refused", subject="x"}', values: '_x20 1x19 stale'}]
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentServerRefused"})', exp_samples: []}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="AssentServerRefused", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: the agent beside a standby raises no alert while another one serves
    interval: 30s
    input_series:
      - {series: 'assent_agent_resource_served{cluster="a", instance="4", resource="pg"}', values: '0x40'}
      - {series: 'assent_agent_resource_served{cluster="a", instance="5", resource="pg"}', values: '1x20 0x20'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentResourceNotServed"})', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentResourceNotServed", alertstate="firing"})', exp_samples: [{value: 2}]}

  - name: commits and fsyncs become slow
    interval: 30s
    input_series:
      - {series: 'assent_commit_seconds_bucket{cluster="a", instance="1", le="1"}', values: '0+1000x20 20000+900x80'}
      - {series: 'assent_commit_seconds_bucket{cluster="a", instance="1", le="5"}', values: '0+1000x20 20000+1000x80'}
      - {series: 'assent_commit_seconds_bucket{cluster="a", instance="1", le="+Inf"}', values: '0+1000x20 20000+1000x80'}
      - {series: 'assent_log_fsync_seconds_bucket{cluster="a", instance="1", le="0.1"}', values: '0+1000x20 20000+900x80'}
      - {series: 'assent_log_fsync_seconds_bucket{cluster="a", instance="1", le="0.5"}', values: '0+1000x20 20000+1000x80'}
      - {series: 'assent_log_fsync_seconds_bucket{cluster="a", instance="1", le="+Inf"}', values: '0+1000x20 20000+1000x80'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname=~"AssentCommitSlow|AssentFsyncSlow"})', exp_samples: []}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentCommitSlow", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentFsyncSlow", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: aborts rise, in cluster a from failures and in cluster b from client rollbacks
    interval: 30s
    input_series:
      - {series: 'assent_transactions_total{cluster="a", outcome="committed"}', values: '0+1000x100'}
      - {series: 'assent_transactions_total{cluster="a", outcome="aborted"}', values: '0+10x20 200+200x80'}
      - {series: 'assent_transactions_aborted_total{cluster="a", cause="branch_voted_no"}', values: '0+10x20 200+200x80'}
      - {series: 'assent_transactions_total{cluster="b", outcome="committed"}', values: '0+1000x20 20000+100x80'}
      - {series: 'assent_transactions_total{cluster="b", outcome="aborted"}', values: '0+100x20 2000+900x80'}
      - {series: 'assent_transactions_aborted_total{cluster="b", cause="client_rollback"}', values: '0+100x20 2000+900x80'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentAbortsRising"})', exp_samples: []}
      - eval_time: 30m
        expr: 'count by (cluster) (ALERTS{alertname="AssentAbortsRising", alertstate="firing"})'
        exp_samples: [{labels: '{cluster="a"}', value: 1}, {labels: '{cluster="b"}', value: 1}]

  - name: one disk is nearly full, one fills fast, one has room for days, and one is new
    interval: 30s
    input_series:
      - {series: 'assent_data_dir_size_bytes{instance="full"}', values: '1000000x100'}
      - {series: 'assent_data_dir_free_bytes{instance="full"}', values: '200000x20 90000x80'}
      - {series: 'assent_data_dir_size_bytes{instance="fills"}', values: '1000000x100'}
      - {series: 'assent_data_dir_free_bytes{instance="fills"}', values: '300000x20 300000-1000x80'}
      - {series: 'assent_data_dir_size_bytes{instance="room"}', values: '1000000x100'}
      - {series: 'assent_data_dir_free_bytes{instance="room"}', values: '300000-10x100'}
      - {series: 'assent_data_dir_size_bytes{instance="new"}', values: '_x60 1000000x40'}
      - {series: 'assent_data_dir_free_bytes{instance="new"}', values: '_x60 300000-1000x40'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname="AssentDiskFilling"})', exp_samples: []}
      - eval_time: 45m
        expr: 'count by (instance) (ALERTS{alertname="AssentDiskFilling", alertstate="firing"})'
        exp_samples: [{labels: '{instance="full"}', value: 1}, {labels: '{instance="fills"}', value: 1}]

  - name: a certificate expires 14 days and 20 minutes after the start
    interval: 30s
    input_series:
      - {series: 'assent_certificate_end_timestamp_seconds{instance="1", file="tls_cert_file"}', values: '1210800x100'}
      - {series: 'assent_certificate_end_timestamp_seconds{instance="1", file="tls_ca_file"}', values: '9999999x100'}
    promql_expr_test:
      - {eval_time: 19m, expr: 'count(ALERTS{alertname="AssentCertificateEnding"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentCertificateEnding", alertstate="firing", file="tls_cert_file"})', exp_samples: [{value: 1}]}

  - name: limits are near; an unknown limit fires no alert
    interval: 30s
    input_series:
      - {series: 'assent_agent_sessions_in_use{instance="4", resource="pg"}', values: '10x20 62x40'}
      - {series: 'assent_agent_sessions_max{instance="4", resource="pg"}', values: '64x60'}
      - {series: 'assent_agent_listed_branches{instance="4", resource="pg"}', values: '10x20 90x40'}
      - {series: 'assent_agent_prepared_max{instance="4", resource="pg"}', values: '100x60'}
      - {series: 'assent_agent_listed_branches{instance="5", resource="my"}', values: '90x60'}
      - {series: 'assent_agent_prepared_max{instance="5", resource="my"}', values: '0x60'}
      - {series: 'process_open_fds{job="assentd", instance="1"}', values: '100x20 900x40'}
      - {series: 'process_max_fds{job="assentd", instance="1"}', values: '1024x60'}
    promql_expr_test:
      - {eval_time: 10m, expr: 'count(ALERTS{alertname=~".*UsedUp"})', exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AssentSessionsUsedUp", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AssentPreparedSlotsUsedUp", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AssentOpenFilesUsedUp", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: no_leader lasts through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="no_leader"}', values: '_x20 1x19 stale'}
      - {series: 'assent_health_findings{cluster="a", instance="2", code="no_leader"}', values: '_x41 1x10 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentGroupWithoutLeader"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentGroupWithoutLeader", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentGroupWithoutLeader"})', exp_samples: []}

  - name: node_down lasts through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="node_down", subject="x"}', values: '_x20 1x19 stale'}
      - {series: 'assent_health_findings{cluster="a", instance="2", code="node_down", subject="x"}', values: '_x41 1x10 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentNodeDown"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentNodeDown", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentNodeDown"})', exp_samples: []}

  - name: resource_problem lasts through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="resource_problem", subject="x"}', values: '_x20 1x19 stale'}
      - {series: 'assent_health_findings{cluster="a", instance="2", code="resource_problem", subject="x"}', values: '_x41 1x10 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentResourceProblem"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentResourceProblem", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentResourceProblem"})', exp_samples: []}

  - name: branch_undecided lasts through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="branch_undecided", subject="x"}', values: '_x20 1x19 stale'}
      - {series: 'assent_health_findings{cluster="a", instance="2", code="branch_undecided", subject="x"}', values: '_x41 1x10 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentBranchUndecided"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentBranchUndecided", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentBranchUndecided"})', exp_samples: []}

  - name: catalog_incomplete lasts through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="catalog_incomplete", state="unknown"}', values: '_x20 1x19 stale'}
      - {series: 'assent_health_findings{cluster="a", instance="2", code="catalog_incomplete", state="unknown"}', values: '_x41 1x10 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentHealthUnknown"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentHealthUnknown", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentHealthUnknown"})', exp_samples: []}

  - name: resource_failing lasts from minute 10 to minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="resource_failing", subject="x"}', values: '_x20 1x19 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentResourceFailing"})', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentResourceFailing", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentResourceFailing"})', exp_samples: []}

  - name: paused_long lasts through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="paused_long", subject="x"}', values: '_x20 1x19 stale'}
      - {series: 'assent_health_findings{cluster="a", instance="2", code="paused_long", subject="x"}', values: '_x41 1x10 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentPauseForgotten"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentPauseForgotten", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentPauseForgotten"})', exp_samples: []}

  - name: backup_old lasts through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="backup_old"}', values: '_x20 1x19 stale'}
      - {series: 'assent_health_findings{cluster="a", instance="2", code="backup_old"}', values: '_x41 1x10 stale'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentBackupOld"})', exp_samples: []}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentBackupOld", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 30m, expr: 'count(ALERTS{alertname="AssentBackupOld"})', exp_samples: []}

  - name: a branch stays in doubt through a leader change at minute 20
    interval: 30s
    input_series:
      - {series: 'assent_in_doubt_oldest_seconds{cluster="a", instance="1", resource="pg"}', values: '0+30x39 stale'}
      - {series: 'assent_in_doubt_oldest_seconds{cluster="a", instance="2", resource="pg"}', values: '_x41 1230+30x10'}
    promql_expr_test:
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="AssentBranchesInDoubt", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentBranchesInDoubt", alertstate="firing"})', exp_samples: [{value: 1}]}

  - name: a resource in the catalog has no agent, and the agent of another reports a read-only database
    interval: 30s
    input_series:
      - {series: 'assent_health_findings{cluster="a", instance="1", code="no_agent", subject="pg"}', values: '1x40'}
      - {series: 'assent_health_findings{cluster="a", instance="1", code="resource_problem", subject="my"}', values: '1x40'}
      - {series: 'assent_resource_agents{cluster="a", instance="1", resource="my"}', values: '1x5 0x35'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentAgentAway", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentAgentAway", alertstate="firing", resource="pg"})', exp_samples: [{value: 1}]}

  - name: one call is denied at minute 10, and another cluster only reports denials
    interval: 30s
    input_series:
      - {series: 'assent_access_denied_total{cluster="a", instance="1", mode="enforce"}', values: '0x19 1x20'}
      - {series: 'assent_access_denied_total{cluster="b", instance="2", mode="report"}', values: '0+5x40'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentAccessDenied"})', exp_samples: []}
      - {eval_time: 11m, expr: 'count(ALERTS{alertname="AssentAccessDenied", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 16m, expr: 'count(ALERTS{alertname="AssentAccessDenied"})', exp_samples: []}

  - name: one of two destinations accepts no message from minute 10 to minute 30
    interval: 30s
    input_series:
      - {series: 'assent_outbox_up{cluster="a", instance="4", resource="pg", destination="events"}', values: '1x80'}
      - {series: 'assent_outbox_oldest_age_seconds{cluster="a", instance="4", resource="pg", destination="events"}', values: '0x19 0+30x39 0x20'}
      - {series: 'assent_outbox_up{cluster="a", instance="4", resource="pg", destination="mail"}', values: '1x80'}
      - {series: 'assent_outbox_oldest_age_seconds{cluster="a", instance="4", resource="pg", destination="mail"}', values: '0x80'}
    promql_expr_test:
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="AssentOutboxDelayed", alertstate="firing"})', exp_samples: []}
      - {eval_time: 17m, expr: 'count(ALERTS{alertname="AssentOutboxDelayed", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 17m, expr: 'count(ALERTS{alertname="AssentOutboxDelayed", alertstate="firing", destination="events"})', exp_samples: [{value: 1}]}
      - {eval_time: 31m, expr: 'count(ALERTS{alertname="AssentOutboxDelayed"})', exp_samples: []}

  - name: a destination has dead letters from minute 10 to minute 20
    interval: 30s
    input_series:
      - {series: 'assent_outbox_up{cluster="a", instance="4", resource="pg", destination="events"}', values: '1x60'}
      - {series: 'assent_outbox_dead_letters{cluster="a", instance="4", resource="pg", destination="events"}', values: '0x19 2x19 0x20'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname="AssentOutboxDeadLetters"})', exp_samples: []}
      - {eval_time: 16m, expr: 'count(ALERTS{alertname="AssentOutboxDeadLetters", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentOutboxDeadLetters"})', exp_samples: []}

  - name: a second agent keeps an old age, and from minute 10 to minute 20 no agent reads the outbox
    interval: 30s
    input_series:
      - {series: 'assent_outbox_up{cluster="a", instance="4", resource="pg", destination="events"}', values: '1x19 0x19 1x20'}
      - {series: 'assent_outbox_oldest_age_seconds{cluster="a", instance="4", resource="pg", destination="events"}', values: '0x60'}
      - {series: 'assent_outbox_up{cluster="a", instance="5", resource="pg", destination="events"}', values: '0x60'}
      - {series: 'assent_outbox_oldest_age_seconds{cluster="a", instance="5", resource="pg", destination="events"}', values: '500x60'}
    promql_expr_test:
      - {eval_time: 9m, expr: 'count(ALERTS{alertname=~"AssentOutbox.*"})', exp_samples: []}
      - {eval_time: 14m, expr: 'count(ALERTS{alertname="AssentOutboxDown", alertstate="firing"})', exp_samples: []}
      - {eval_time: 16m, expr: 'count(ALERTS{alertname="AssentOutboxDown", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 21m, expr: 'count(ALERTS{alertname="AssentOutboxDown"})', exp_samples: []}
