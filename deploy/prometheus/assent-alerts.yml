# Severity critical should page an operator; warning needs attention the same day.
# Each alert links to the runbook. Point the links at your copy, for example:
#   sed -i 's|docs/operations/runbook.md|https://wiki.example.org/assent/runbook.md|' assent-alerts.yml
#
# The rules use the jobs `assentd` and `assent-agent` and the target label `cluster`, as defined in
# prometheus.yml. A dead process exports no metrics, so they detect it from the list of targets.
#
# assent_health_findings is what `assentctl status` shows (docs/operations/health.md). Only leaders report most
# findings, so max_over_time keeps an alert firing through an election.
groups:
  - name: assent
    rules:
      - alert: AssentNobodyLeads
        expr: >
          count by (cluster) (up{job="assentd"}) unless on (cluster) (assent_leader == 1)
          or absent(up{job="assentd"})
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "Cluster '{{ $labels.cluster }}' has no leader; no transaction can begin or commit."
          runbook_url: docs/operations/runbook.md#no-transaction-can-commit

      - alert: AssentEtcdWithoutSpace
        expr: max by (cluster) (assent_etcd_no_space) == 1
        labels: {severity: critical}
        annotations:
          summary: etcd has raised NOSPACE; no transaction can commit until space is freed and the alarm is disarmed.
          runbook_url: docs/operations/runbook.md#no-transaction-can-commit

      - alert: AssentEtcdAlarm
        expr: max by (cluster, alarm) (assent_etcd_alarm{alarm!="NOSPACE"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "etcd has raised {{ $labels.alarm }}; no transaction can commit until the cause is fixed and the alarm is disarmed."
          runbook_url: docs/operations/runbook.md#no-transaction-can-commit

      - alert: AssentTargetDown
        expr: up{job=~"assentd|assent-agent"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is down, or can't be scraped."
          runbook_url: docs/operations/runbook.md#a-node-is-down

      # Evaluated on the leader. Silent for a complete group of one or two, which never has a spare.
      - alert: AssentNoNodeToSpare
        expr: >
          (assent_voters_reachable < assent_voters)
          and (assent_voters_reachable <= floor(assent_voters / 2) + 1)
          and (assent_leader == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $value }} voters of cluster '{{ $labels.cluster }}' are reachable; one more failure loses the quorum."
          runbook_url: docs/operations/runbook.md#a-node-is-down

      - alert: AssentEtcdServerDown
        expr: max by (cluster, server) (assent_etcd_server_up) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The etcd member {{ $labels.server }} is unavailable to all coordinators."
          runbook_url: docs/operations/runbook.md#a-node-is-down

      # Fires until the resource is removed from the catalog. The second part covers elections, and
      # coordinators of older versions, for a day.
      - alert: AssentAgentAway
        expr: >
          max by (cluster, resource) (label_replace(assent_health_findings{code="no_agent"}, "resource", "$1", "subject", "(.*)"))
          or ((max by (cluster, resource) (assent_resource_agents) == 0)
              and (max by (cluster, resource) (max_over_time(assent_resource_agents[1d])) > 0)
              unless on (cluster, resource) label_replace(assent_health_findings{code="resource_problem"}, "resource", "$1", "subject", "(.*)"))
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No agent of {{ $labels.resource }} is connected to a coordinator; its branches wait and hold their locks."
          runbook_url: docs/operations/runbook.md#an-agent-is-disconnected

      - alert: AssentAgentWithoutLeader
        expr: assent_agent_linked_to_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The agent at {{ $labels.instance }} is not connected to a leader; its branches wait."
          runbook_url: docs/operations/runbook.md#an-agent-is-disconnected

      # The agent beside a standby does not serve.
      - alert: AssentResourceNotServed
        expr: assent_agent_resource_served == 0 unless on (cluster, resource) assent_agent_resource_served == 1
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} refuses new branches; its agent's /healthz gives the reason."
          runbook_url: docs/operations/runbook.md#a-database-is-not-served

      - alert: AssentBranchesInDoubt
        expr: max by (cluster, resource) (max_over_time(assent_in_doubt_oldest_seconds[1m])) > 10
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} has committed branches that it has not applied; they hold locks."
          runbook_url: docs/operations/runbook.md#rows-are-locked

      - alert: AssentHeuristicOutcome
        expr: max by (cluster) (max_over_time(assent_heuristic_transactions[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: Databases may disagree about a transaction; an operator must compare them.
          runbook_url: docs/operations/runbook.md#databases-disagree

      # Fires until the agent restarts, because a manual repair can't be detected.
      - alert: AssentCommitsMissing
        expr: assent_agent_committed_branches_missing_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} has lost {{ $value }} branches of committed transactions; an operator must reapply their changes."
          runbook_url: docs/operations/runbook.md#a-database-has-lost-commits

      - alert: AssentCommitsLost
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="commits_lost"}[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.subject }} has lost commits; assentctl resource torn lists them."
          runbook_url: docs/operations/runbook.md#a-database-has-lost-commits

      - alert: AssentServerRefused
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="server_refused"}[1m])) > 0
        labels: {severity: critical}
        annotations:
          summary: "An agent of {{ $labels.subject }} reaches a different database or a diverged copy."
          runbook_url: docs/operations/runbook.md#a-server-is-refused

      - alert: AssentGroupWithoutLeader
        expr: max by (cluster) (max_over_time(assent_health_findings{code="no_leader"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A coordinator of cluster '{{ $labels.cluster }}' has no leader for one of its groups."
          runbook_url: docs/operations/runbook.md#no-transaction-can-commit

      - alert: AssentNodeDown
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="node_down"}[1m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.subject }} is unreachable from the leader."
          runbook_url: docs/operations/runbook.md#a-node-is-down

      - alert: AssentResourceProblem
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="resource_problem"}[1m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "An agent reports a problem with {{ $labels.subject }}; assentctl status gives the reason."
          runbook_url: docs/operations/runbook.md#a-database-is-not-served

      - alert: AssentResourceFailing
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="resource_failing"}[1m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Every recent transaction on {{ $labels.subject }} has aborted."
          runbook_url: docs/operations/runbook.md#a-database-is-not-served

      - alert: AssentBranchUndecided
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="branch_undecided"}[1m])) > 0
        for: 4m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }} has an old branch of an undecided transaction; it may hold locks."
          runbook_url: docs/operations/runbook.md#rows-are-locked

      - alert: AssentHealthUnknown
        expr: max by (cluster, code) (max_over_time(assent_health_findings{state="unknown"}[1m])) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The health of cluster '{{ $labels.cluster }}' is unknown ({{ $labels.code }}); other alerts may be missing."
          runbook_url: docs/operations/runbook.md#the-health-is-unknown

      - alert: AssentPauseForgotten
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="paused_long"}[1m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.subject }} has been paused for over an hour."
          runbook_url: docs/operations/runbook.md#maintenance-is-overdue

      - alert: AssentBackupOld
        expr: max by (cluster) (max_over_time(assent_health_findings{code="backup_old"}[1m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "The last backup of cluster '{{ $labels.cluster }}' is more than a day old."
          runbook_url: docs/operations/runbook.md#maintenance-is-overdue

      - alert: AssentBackupMissing
        expr: max by (cluster) (max_over_time(assent_last_backup_timestamp_seconds[1m])) == 0
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: "No backup of cluster '{{ $labels.cluster }}' is recorded."
          runbook_url: docs/operations/runbook.md#maintenance-is-overdue

      # An agent that can't read the outbox, such as one beside a standby, keeps its last values.
      - alert: AssentOutboxDelayed
        expr: max by (cluster, resource, destination) (assent_outbox_oldest_age_seconds and assent_outbox_up == 1) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A message of {{ $labels.resource }} for {{ $labels.destination }} has waited for {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/runbook.md#messages-are-not-delivered

      - alert: AssentOutboxDeadLetters
        expr: max by (cluster, resource, destination) (assent_outbox_dead_letters and assent_outbox_up == 1) > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value }} messages of {{ $labels.resource }} for {{ $labels.destination }} have reached the attempt limit."
          runbook_url: docs/operations/runbook.md#messages-are-not-delivered

      - alert: AssentOutboxDown
        expr: max by (cluster, resource, destination) (assent_outbox_up) == 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "No agent of {{ $labels.resource }} can read the messages for {{ $labels.destination }}."
          runbook_url: docs/operations/runbook.md#messages-are-not-delivered

      - alert: AssentCommitSlow
        expr: histogram_quantile(0.99, sum by (cluster, le) (rate(assent_commit_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The p99 commit latency exceeds 1 second.
          runbook_url: docs/operations/runbook.md#a-commit-is-slow

      - alert: AssentFsyncSlow
        expr: histogram_quantile(0.99, sum by (cluster, instance, le) (rate(assent_log_fsync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The p99 fsync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}; this delays commits."
          runbook_url: docs/operations/runbook.md#a-commit-is-slow

      # Over 10% abort, excluding client rollbacks, or over 50% including them.
      - alert: AssentAbortsRising
        expr: >
          sum by (cluster) (rate(assent_transactions_aborted_total{cause!="client_rollback"}[5m]))
          / sum by (cluster) (rate(assent_transactions_total[5m])) > 0.1
          or sum by (cluster) (rate(assent_transactions_aborted_total[5m]))
          / sum by (cluster) (rate(assent_transactions_total[5m])) > 0.5
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $value | humanizePercentage }} of the transactions of cluster '{{ $labels.cluster }}' are rolled back."
          runbook_url: docs/operations/runbook.md#many-transactions-are-rolled-back

      # The prediction requires 30 minutes of samples.
      - alert: AssentDiskFilling
        expr: >
          assent_data_dir_free_bytes / assent_data_dir_size_bytes < 0.1
          or (assent_data_dir_free_bytes / assent_data_dir_size_bytes < 0.4
              and predict_linear(assent_data_dir_free_bytes[1h], 4 * 3600) < 0
              and assent_data_dir_free_bytes offset 30m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The data_dir disk of {{ $labels.instance }} is nearly full, or will be within four hours."
          runbook_url: docs/operations/runbook.md#a-disk-is-full

      - alert: AssentCertificateEnding
        expr: assent_certificate_end_timestamp_seconds - time() < 14 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The certificate in {{ $labels.file }} of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/runbook.md#a-certificate-is-expiring

      - alert: AssentAccessDenied
        expr: sum by (cluster) (increase(assent_access_denied_total{mode="enforce"}[5m])) > 0
        labels: {severity: warning}
        annotations:
          summary: "The access policy of cluster '{{ $labels.cluster }}' has denied calls; assentctl policy check lists them."
          runbook_url: docs/operations/runbook.md#calls-are-denied

      - alert: AssentSessionsUsedUp
        expr: assent_agent_sessions_in_use / assent_agent_sessions_max > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nearly all sessions of {{ $labels.resource }} are in use; at the limit, no branch can be opened."
          runbook_url: docs/operations/runbook.md#a-limit-is-near

      - alert: AssentPreparedSlotsUsedUp
        expr: assent_agent_listed_branches > 0.8 * (assent_agent_prepared_max > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.resource }} has {{ $value }} prepared branches, over 80% of its limit; at the limit, commits fail."
          runbook_url: docs/operations/runbook.md#a-limit-is-near

      - alert: AssentOpenFilesUsedUp
        expr: process_open_fds{job=~"assentd|assent-agent"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} uses over 80% of its file descriptor limit."
          runbook_url: docs/operations/runbook.md#a-limit-is-near
