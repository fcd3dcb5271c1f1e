# What is worth waking somebody for (severity: critical), and what is worth a look today (warning).
# Each links to what to do, in docs/operations/runbook.md: put the address of your copy in front, such as
#   sed -i 's|docs/operations/runbook.md|https://wiki.example.org/assent/runbook.md|' assent-alerts.yml
#
# The rules find the programs by the jobs `assentd` and `assent-agent`, and tell clusters apart by
# the label `cluster` of their targets, as prometheus.yml beside this file has them. They compare
# what there is with what Prometheus was told to scrape, since a dead program shows nothing at all.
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
          summary: "No coordinator of cluster '{{ $labels.cluster }}' serves; no transaction can begin or commit."
          runbook_url: docs/operations/runbook.md#nobody-can-commit

      - alert: AssentEtcdWithoutSpace
        expr: max by (cluster) (assent_etcd_no_space) == 1
        labels: {severity: critical}
        annotations:
          summary: etcd has raised NOSPACE; no transaction can be decided until it has room and is disarmed.
          runbook_url: docs/operations/runbook.md#nobody-can-commit

      - alert: AssentEtcdAlarm
        expr: max by (cluster, alarm) (assent_etcd_alarm{alarm!="NOSPACE"}) == 1
        labels: {severity: critical}
        annotations:
          summary: "etcd has raised {{ $labels.alarm }}; no transaction can be decided until it is mended and disarmed."
          runbook_url: docs/operations/runbook.md#nobody-can-commit

      - alert: AssentTargetDown
        expr: up{job=~"assentd|assent-agent"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} is down, or can't be scraped."
          runbook_url: docs/operations/runbook.md#a-node-is-gone

      # Of the leader alone. A group of one or two has nobody to spare on its best day.
      - alert: AssentNoNodeToSpare
        expr: >
          (assent_voters_reachable < assent_voters)
          and (assent_voters_reachable <= floor(assent_voters / 2) + 1)
          and (assent_leader == 1)
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "Only {{ $value }} voters of cluster '{{ $labels.cluster }}' answer; without one more nobody can commit."
          runbook_url: docs/operations/runbook.md#a-node-is-gone

      - alert: AssentEtcdServerDown
        expr: max by (cluster, server) (assent_etcd_server_up) == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The server {{ $labels.server }} of etcd answers no coordinator."
          runbook_url: docs/operations/runbook.md#a-node-is-gone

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
          summary: "No agent of {{ $labels.resource }} is linked to a coordinator; its branches wait, with their locks."
          runbook_url: docs/operations/runbook.md#an-agent-is-away

      - alert: AssentAgentWithoutLeader
        expr: assent_agent_linked_to_leader == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "The agent at {{ $labels.instance }} has no link to a coordinator that leads; its branches wait."
          runbook_url: docs/operations/runbook.md#an-agent-is-away

      - alert: AssentResourceNotServed
        expr: assent_agent_resource_served == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} takes no new branches; /healthz of its agent has the reason."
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
          summary: Databases may disagree about a transaction; a person must compare them.
          runbook_url: docs/operations/runbook.md#databases-disagree

      # Ends when the agent is started again: nothing else tells that a person has seen to it.
      - alert: AssentCommitsMissing
        expr: assent_agent_committed_branches_missing_total > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.resource }} has lost {{ $value }} branches of committed transactions; a person must make their changes again."
          runbook_url: docs/operations/runbook.md#a-database-has-lost-commits

      - alert: AssentGroupWithoutLeader
        expr: max by (cluster) (max_over_time(assent_health_findings{code="no_leader"}[1m])) > 0
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: "A coordinator of cluster '{{ $labels.cluster }}' knows no leader for one of its groups."
          runbook_url: docs/operations/runbook.md#nobody-can-commit

      - alert: AssentNodeDown
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="node_down"}[1m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "Node {{ $labels.subject }} does not answer its leader."
          runbook_url: docs/operations/runbook.md#a-node-is-gone

      - alert: AssentResourceProblem
        expr: max by (cluster, subject) (max_over_time(assent_health_findings{code="resource_problem"}[1m])) > 0
        for: 2m
        labels: {severity: warning}
        annotations:
          summary: "An agent reports a problem with {{ $labels.subject }}; assentctl status has the reason."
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

      - alert: AssentCommitSlow
        expr: histogram_quantile(0.99, sum by (cluster, le) (rate(assent_commit_seconds_bucket[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: One commit in a hundred takes more than a second.
          runbook_url: docs/operations/runbook.md#a-commit-is-slow

      - alert: AssentFsyncSlow
        expr: histogram_quantile(0.99, sum by (cluster, instance, le) (rate(assent_log_fsync_seconds_bucket[5m]))) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} takes {{ $value | humanizeDuration }} to force a write; every commit waits for it."
          runbook_url: docs/operations/runbook.md#a-commit-is-slow

      # One in ten fails by itself, or every second one is given up by its service.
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

      # A trend needs half an hour to be one.
      - alert: AssentDiskFilling
        expr: >
          assent_data_dir_free_bytes / assent_data_dir_size_bytes < 0.1
          or (assent_data_dir_free_bytes / assent_data_dir_size_bytes < 0.4
              and predict_linear(assent_data_dir_free_bytes[1h], 4 * 3600) < 0
              and assent_data_dir_free_bytes offset 30m)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk under data_dir of {{ $labels.instance }} is nearly full, or will be within four hours."
          runbook_url: docs/operations/runbook.md#a-disk-is-full

      - alert: AssentCertificateEnding
        expr: assent_certificate_end_timestamp_seconds - time() < 14 * 24 * 3600
        labels: {severity: warning}
        annotations:
          summary: "The certificate in {{ $labels.file }} of {{ $labels.instance }} ends in {{ $value | humanizeDuration }}."
          runbook_url: docs/operations/runbook.md#a-certificate-ends

      - alert: AssentSessionsUsedUp
        expr: assent_agent_sessions_in_use / assent_agent_sessions_max > 0.9
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Nearly all sessions of {{ $labels.resource }} are in use; then no branch can be opened."
          runbook_url: docs/operations/runbook.md#a-limit-is-near

      - alert: AssentPreparedSlotsUsedUp
        expr: assent_agent_listed_branches > 0.8 * (assent_agent_prepared_max > 0)
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.resource }} has {{ $value }} prepared branches and little room for more; then none can commit."
          runbook_url: docs/operations/runbook.md#a-limit-is-near

      - alert: AssentOpenFilesUsedUp
        expr: process_open_fds{job=~"assentd|assent-agent"} / process_max_fds > 0.8
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.job }} at {{ $labels.instance }} may soon open no more files and connections."
          runbook_url: docs/operations/runbook.md#a-limit-is-near
