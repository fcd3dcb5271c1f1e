# Tests that span more than a day; see alerts_test.yml. promtool evaluates every rule at every
# interval, and a file has only one interval.
rule_files: [../../deploy/prometheus/assent-alerts.yml]
evaluation_interval: 5m
tests:
  - name: an agent leaves, and after a day counts as taken out of service
    interval: 5m
    input_series:
      - {series: 'assent_resource_agents{cluster="a", instance="1", resource="pg"}', values: '1x12 0x600'}
      - {series: 'assent_resource_agents{cluster="a", instance="2", resource="pg"}', values: '1x12 0x600'}
      - {series: 'assent_resource_agents{cluster="a", instance="1", resource="my"}', values: '1x600'}
    promql_expr_test:
      - {eval_time: 50m, expr: 'count(ALERTS{alertname="AssentAgentAway"})', exp_samples: []}
      - {eval_time: 80m, expr: 'count(ALERTS{alertname="AssentAgentAway", alertstate="firing", resource="pg"})', exp_samples: [{value: 1}]}
      - {eval_time: 27h, expr: 'count(ALERTS{alertname="AssentAgentAway"})', exp_samples: []}

  - name: a new cluster gets its first backup after 25 hours
    interval: 5m
    input_series:
      - {series: 'assent_last_backup_timestamp_seconds{cluster="a", instance="1"}', values: '0x300 90000x2'}
    promql_expr_test:
      - {eval_time: 23h, expr: 'count(ALERTS{alertname="AssentBackupMissing", alertstate="pending"})', exp_samples: [{value: 1}]}
      - {eval_time: 25h, expr: 'count(ALERTS{alertname="AssentBackupMissing", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 25h5m, expr: 'count(ALERTS{alertname="AssentBackupMissing"})', exp_samples: []}
