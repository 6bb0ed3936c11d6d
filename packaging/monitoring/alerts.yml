# Alerts for Prometheus. `critical` should page someone; `warning` can wait until the morning.
#
# `runbook` points to the manual that the package installs (docs/monitoring.md in the repository).
# After a change: `promtool test rules alerts.test.yml` (next to this file in the repository).

groups:
  - name: "shopnode: the cluster"
    rules:
      - alert: NodeGone
        expr: up{job="shopnode"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A node is unreachable
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#nodegone
      # A sum of the roles would have no value, and stay silent, when no node responds.
      - alert: NoLeader
        expr: absent(shopnode_raft_role{role="leader"} == 1)
        for: 30s
        labels: {severity: critical}
        annotations:
          summary: "The cluster has no leader: the shop cannot accept orders"
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#noleader
      - alert: CommandsStuck
        expr: >-
          max by (job) (delta(shopnode_raft_commit_index[2m])) == 0
          and max by (job) (min_over_time(shopnode_commands_in_flight[2m])) > 0
        labels: {severity: critical}
        annotations:
          summary: Commands are pending, but the cluster is not committing
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#commandsstuck
      # Nodes are scraped at different moments. So a node is compared with what was committed a minute ago.
      - alert: ReplicationLags
        expr: >-
          max by (job) (shopnode_raft_commit_index offset 1m)
          - on (job) group_right shopnode_raft_applied_index > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A node lags behind the cluster by more than a minute
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#replicationlags
      - alert: StateWrong
        expr: shopnode_digests_differ + shopnode_fenced + shopnode_scrub_damaged_tables > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: A node's data is corrupt or has diverged
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#statewrong
      - alert: ClockWrong
        expr: >-
          abs(shopnode_clock_offset_seconds) > 5 or shopnode_clock_refused == 1 or shopnode_clock_doubted == 1
          or abs(shopnode_clock_stepped_seconds) > 60 or shopnode_clock_behind_shop_seconds > 60
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: A node's clock is wrong
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#clockwrong
      - alert: VersionsDiffer
        expr: count by (job) (count by (job, version) (shopnode_build_info)) > 1
        for: 1d
        labels: {severity: warning}
        annotations:
          summary: Nodes have run different versions for a day
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#versionsdiffer
  - name: "shopnode: requests"
    rules:
      # A draining node returns 503 on /readyz, which is not a failure.
      - alert: RequestsFail
        expr: >-
          sum by (job) (rate(shopnode_http_requests_total{status="5xx", route!~"/livez|/readyz|/metrics"}[5m]))
          / sum by (job) (rate(shopnode_http_requests_total{route!~"/livez|/readyz|/metrics"}[5m])) > 0.01
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: More than 1% of requests are failing
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#requestsfail
      - alert: RequestsSlow
        expr: >-
          histogram_quantile(0.95,
          sum by (job, le) (rate(shopnode_http_request_duration_seconds_bucket{route=~"/store/.*"}[5m]))) > 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "5% of customer requests take longer than a second"
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#requestsslow
      - alert: Overloaded
        expr: sum by (job) (rate(shopnode_http_requests_shed_total[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Nodes are rejecting requests because of overload
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#overloaded
  - name: "shopnode: payments, messages, events"
    rules:
      - alert: RefundFailed
        expr: max by (job) (shopnode_refund_failed_orders) > 0
        labels: {severity: warning}
        annotations:
          summary: "A refund has failed: the shop still has the money"
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#refundfailed
      - alert: PaymentsWait
        expr: max by (job) (shopnode_payment_orders_due) > 100
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: Payments are waiting for the card processor
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#paymentswait
      - alert: MailHeldBack
        expr: shopnode_effects_held_back == 1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A provider is not accepting email or SMS
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#mailheldback
      - alert: MessagesWait
        expr: shopnode_queue_lag_events > 100
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Email or SMS delivery has a backlog
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#messageswait
      # Set the threshold to the lag that your consumers can tolerate.
      - alert: ConsumerLags
        expr: max by (job, group) (shopnode_consumer_group_lag_events) > 10000
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A consumer group is far behind
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#consumerlags
      - alert: WebhookLags
        expr: max by (job, endpoint) (shopnode_webhook_lag_seconds) > 900
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A webhook endpoint is more than 15 minutes behind
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#webhooklags
      - alert: MirrorLags
        expr: max by (job) (shopnode_mirror_lag_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: The copy in PostgreSQL is more than five minutes behind
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#mirrorlags
  - name: "shopnode: read model"
    rules:
      - alert: ReadModelBehind
        expr: shopnode_read_model_lag_seconds > 300 and shopnode_read_model_ready == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: Search, reports and SQL on a node are more than five minutes behind
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#readmodelbehind
      - alert: ReadModelUnavailable
        # A node whose read model is turned off has never built one.
        expr: shopnode_read_model_ready == 0 and shopnode_read_model_rebuilds_total > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A node cannot write its read model, or takes long to rebuild it
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#readmodelunavailable
  - name: "shopnode: disks"
    rules:
      - alert: DiskLow
        expr: shopnode_disk_low == 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: A node is low on disk space
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#disklow
      - alert: DiskFull
        expr: max by (job) (shopnode_disk_refuses_data) == 1
        labels: {severity: critical}
        annotations:
          summary: The shop is rejecting orders because disks are full
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#diskfull
      - alert: DiskSlow
        expr: >-
          histogram_quantile(0.99,
          sum by (job, instance, le) (rate(shopnode_wal_fsync_duration_seconds_bucket[5m]))) > 0.1
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A node's disk is slow, which delays orders
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#diskslow
      - alert: NoRoomToCompact
        expr: shopnode_compaction_lacks_space == 1
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: A node has too little disk space for compaction
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#noroomtocompact
  - name: "shopnode: backups"
    rules:
      - alert: BackupBehind
        # Raise the limit if `backup.continuous` is off.
        expr: max by (job) (shopnode_backup_unsaved_seconds) > 300
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: A restore would lose more than the last five minutes
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#backupbehind
      - alert: RestoreUnproven
        # Eight days, for the default of `backup.prove_every_hours`.
        expr: >-
          time() - max by (job) (shopnode_backup_proven_timestamp_seconds) > 691200
          and max by (job) (shopnode_backup_last_timestamp_seconds) > 0
        for: 6h
        labels: {severity: warning}
        annotations:
          summary: No test restore has succeeded for more than a week
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#restoreunproven
  - name: "shopnode: https"
    rules:
      - alert: CertificateOld
        expr: >-
          (shopnode_tls_certificate_expiry_timestamp_seconds > 0) - time() < 604800
          unless shopnode_tls_certificate_expiry_timestamp_seconds - time() >= shopnode_tls_certificate_lifetime_seconds / 4
          or shopnode_tls_certificate_refused == 1
        for: 10m
        labels: {severity: critical}
        annotations:
          summary: The TLS certificate expires soon, or its replacement was rejected
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#certificateold
      - alert: CertificateOrderFails
        expr: increase(shopnode_tls_certificate_orders_total{outcome="failed"}[1d]) > 0
        labels: {severity: warning}
        annotations:
          summary: Ordering a certificate from the ACME CA failed
          runbook: /usr/share/doc/shopnode/docs/monitoring.md#certificateorderfails
