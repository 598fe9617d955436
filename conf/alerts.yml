# Prometheus alerting rules. Add this file to `rule_files` in prometheus.yml, and name the scrape job `syncnet`:
#
#   scrape_configs:
#     - job_name: syncnet
#       static_configs: [{targets: ["10.0.0.1:8010", "10.0.0.2:8010", "10.0.0.3:8010"]}]
#       # With TLS:
#       scheme: https
#       tls_config: {ca_file: /etc/prometheus/ca.crt}
#       # Unless auth = "open". Create the token with `syncnet token new --scope read prometheus`:
#       authorization: {credentials_file: /etc/prometheus/syncnet.token}
groups:
  - name: syncnet
    rules:
      - alert: SyncNetNoQuorum
        expr: sum(syncnet_ready{job="syncnet"}) == 0 or absent(syncnet_ready{job="syncnet"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: No server is accepting messages
          description: A majority of the voters must be running, connected to each other and able to write. Run `syncnetctl status` to see which are.
      - alert: SyncNetServerDown
        expr: up{job="syncnet"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is not responding"
          description: If it is a voter, the cluster tolerates fewer failures until it is back. If it was removed, delete it from the scrape targets.
      - alert: SyncNetNotReady
        expr: syncnet_ready{job="syncnet"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} is running but cannot serve clients"
          description: The server is catching up, repairing its data or cannot reach the other servers. Check its log.
      - alert: SyncNetNoSpareVoter
        # The leader's count of the voters includes those that are down or not scraped. One or two voters never have a spare.
        expr: >-
          max(syncnet_voters_connected{job="syncnet"} and on (instance) syncnet_leader == 1)
          <= floor(max(syncnet_members{job="syncnet", role="voter"} > 2 and on (instance) syncnet_leader == 1) / 2) + 1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "Only {{ $value }} voters count, so the next failure ends the quorum"
          description: Replicas and learners do not count. Run `syncnetctl member list`, and restart or replace the missing voters.
      - alert: SyncNetProblem
        # The excluded codes have rules of their own. limit_near is included, because it also covers the quotas of single users.
        expr: >-
          max by (code) (syncnet_problem{job="syncnet",
          code!~"certificate|clock_skew|data_lost|disconnected|disk_low|files_.*|link_missing|no_commits|time_in_future"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The cluster reports the problem {{ $labels.code }}"
          description: Run `syncnetctl status`, which names the server, the cause and the remedy.
      - alert: SyncNetLearnerWaiting
        expr: max(syncnet_members{job="syncnet", role="learner"} and on (instance) syncnet_leader == 1) > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: A server joined over an hour ago and still does not vote
          description: It adds no fault tolerance. `syncnetctl member list` shows what it waits for.
      - alert: SyncNetLinkMissing
        expr: max by (servers) (syncnet_link_missing{job="syncnet"}) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "The servers {{ $labels.servers }} are running but have no link"
          description: If another server fails, the cluster may lose its quorum. Check the firewall and the cluster secret on both.
      - alert: SyncNetDataLost
        expr: time() - (syncnet_data_lost_timestamp_seconds{job="syncnet"} > 0) < 3600
        labels: {severity: warning}
        annotations:
          summary: "The data files of {{ $labels.instance }} were deleted or replaced in the last hour"
          description: The server restarted empty and fetches the data from the others. Its log names the file. Find out what removed it.
      - alert: SyncNetCertificateExpiring
        # A short-lived certificate is renewed later, so it counts only in the last sixth of its lifetime.
        expr: >-
          syncnet_certificate_expiry_timestamp_seconds{job="syncnet"} - time() < 30 * 86400 and syncnet_certificate_valid == 1
          unless syncnet_certificate_expiry_timestamp_seconds - time() > syncnet_certificate_lifetime_seconds / 6
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} expires in {{ $value | humanizeDuration }}"
          description: Find out why its ACME client has not renewed it, or renew it with `syncnetctl cert`. The servers need no restart.
      - alert: SyncNetCertificateInvalid
        # Scrapes that verify the certificate fail once it has expired, so also use the last known expiry time.
        expr: >-
          syncnet_certificate_valid{job="syncnet"} == 0 or
          (up{job="syncnet"} == 0 and last_over_time(syncnet_certificate_expiry_timestamp_seconds{job="syncnet"}[7d]) < time())
        labels: {severity: critical}
        annotations:
          summary: "The certificate of {{ $labels.instance }} has expired or is not valid yet"
          description: Browsers and all clients that do not pin the key cannot connect. Renew the certificate, or correct the server's clock.
      - alert: SyncNetCertificateMismatch
        expr: syncnet_certificate_uncovered_hosts{job="syncnet"} > 0
        labels: {severity: warning}
        annotations:
          summary: "The certificate of {{ $labels.instance }} is not valid for the address that clients use"
          description: Clients that do not pin the key reject this server. `syncnetctl status` names the address. Reissue the certificate.
      - alert: SyncNetBehind
        expr: syncnet_follower_lag_entries{job="syncnet"} > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.server }} is {{ $value }} entries behind the leader"
          description: The server's disk or network is too slow. It cannot take over if the leader fails.
      - alert: SyncNetDamage
        expr: syncnet_log_unreadable_entries{job="syncnet"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value }} unreadable log entries"
          description: Repair takes seconds if another server has the entries. Check the disk's health.
      - alert: SyncNetDiskFull
        expr: syncnet_disk_free_bytes{job="syncnet"} < 1e9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          description: A server with a full disk cannot store new messages. Free up space, or set `retention`.
      - alert: SyncNetFilesLost
        expr: max(syncnet_files_lost{job="syncnet"}) > 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "No server has an intact copy of {{ $value }} files"
          description: "`syncnetctl log verify DATA_DIR` on a server names them. Copy them from a backup, or delete their messages."
      - alert: SyncNetFilesUnderReplicated
        expr: max(syncnet_files_under_replicated{job="syncnet"}) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "No majority of the voters has {{ $value }} files"
          description: The servers fetch them from each other. Until then, start any offline server, and do not wipe or remove one.
      - alert: SyncNetFilesNotRepaired
        expr: syncnet_files_missing{job="syncnet"} + syncnet_files_corrupt{job="syncnet"} > 0
        for: 1h
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has no intact copy of {{ $value }} files"
          description: The server has been fetching files for an hour. Check its log, its disk and its links.
      - alert: SyncNetFilesRejected
        expr: syncnet_files_rejecting{job="syncnet"} > 0
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The disk of {{ $labels.instance }} rejects files"
          description: Uploads fail unless a majority can store them. Free up space, check the disk, or lower `files.total_quota`.
      - alert: SyncNetFileQuotaNearlyFull
        expr: max(syncnet_files_bytes{job="syncnet"} / (syncnet_files_quota_bytes{job="syncnet"} > 0)) > 0.8
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Files use {{ $value | humanizePercentage }} of their quota"
          description: At 100%, uploads are rejected. Delete files, set `files.retention`, or raise `files.total_quota`.
      - alert: SyncNetClockSkew
        expr: abs(syncnet_clock_skew_seconds{job="syncnet"}) > 5
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The clock of {{ $labels.instance }} differs from the cluster's by {{ $value | humanizeDuration }}"
          description: Synchronize the servers' clocks with NTP.
      - alert: SyncNetTimeInFuture
        expr: min(syncnet_log_time_ahead_seconds{job="syncnet"}) > 60
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The cluster's time is frozen {{ $value | humanizeDuration }} in the future"
          description: Tokens expire early, and overdue backups go unnoticed. Correct the clocks, and run `syncnetctl reset-time`.
      - alert: SyncNetBackupOverdue
        expr: time() - (max(syncnet_backup_last_success_timestamp_seconds{job="syncnet"}) > 0) > 26 * 3600
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "The last successful backup was {{ $value | humanizeDuration }} ago"
          description: Run `journalctl -u syncnet-backup` on the machine that makes the backups.
      - alert: SyncNetBackupMissing
        expr: max(syncnet_backup_last_success_timestamp_seconds{job="syncnet"}) == 0
        for: 26h
        labels: {severity: warning}
        annotations:
          summary: The cluster has never been backed up
          description: Schedule `syncnetctl backup create`, for example with syncnet-backup.timer.
      - alert: SyncNetSlowDisk
        expr: histogram_quantile(0.9, rate(syncnet_log_sync_seconds_bucket{job="syncnet"}[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "The p90 disk sync latency of {{ $labels.instance }} is {{ $value | humanizeDuration }}"
          description: Slow disks delay messages, because each one must be synced on a majority of the servers.
      - alert: SyncNetUnsteady
        expr: increase(syncnet_leader_changes_total{job="syncnet"}[15m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} leader changes in 15 minutes"
          description: A server keeps losing its connection, or the timeouts are too short for the network.
      - alert: SyncNetNearlyFull
        expr: syncnet_used_ratio{job="syncnet", of!~".*_bytes|questions|alerts"} > 0.7
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its {{ $labels.of }}"
          description: From 75%, requests from users above their fair share are rejected. At 100%, requests from all users are rejected. docs/reference/limits.md names the setting that raises the limit, or what frees the table.
      - alert: SyncNetAlertsUntracked
        expr: max(syncnet_alerts_untracked{job="syncnet"}) > 0
        labels: {severity: warning}
        annotations:
          summary: An alert of the last hour did not fit in the list of open alerts
          description: The alert was posted, but is not listed and will not escalate. Look for it in the rooms, and resolve old alerts or mark them as done.
      # Route this one to a receiver other than SyncNet.
      - alert: SyncNetPagesMissed
        expr: max(syncnet_pages_missed{job="syncnet"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "{{ $value }} unanswered alerts have reached no one who is responsible"
          description: Take the alerts that `/alerts` marks as not paged. Then run `syncnetctl check` and `syncnetctl test-endpoint NAME RECIPIENT`.
      - alert: SyncNetNotificationsMissed
        expr: sum(increase(syncnet_delivery_missed_total{job="syncnet"}[1h])) > 0
        labels: {severity: warning}
        annotations:
          summary: Notifications were given up in the last hour
          description: The server logs name the destinations and the causes.
