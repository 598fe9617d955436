# Unit tests for the rules about backups, for `promtool test rules`. Time starts at 0.
rule_files: [../../../conf/alerts.yml]
evaluation_interval: 5m
tests:
  # The only backup succeeds after one hour. Server b lags and never learns of it.
  - interval: 5m
    input_series:
      - {series: 'syncnet_backup_last_success_timestamp_seconds{job="syncnet", instance="a"}', values: 0x11 3600x400}
      - {series: 'syncnet_backup_last_success_timestamp_seconds{job="syncnet", instance="b"}', values: 0x412}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing", alertname=~"SyncNetBackup.*"})
        eval_time: 26h30m
        exp_samples: []
      - expr: *firing
        eval_time: 28h
        exp_samples: [{labels: '{alertname="SyncNetBackupOverdue"}', value: 1}]
  # No backup ever succeeds.
  - interval: 5m
    input_series:
      - {series: 'syncnet_backup_last_success_timestamp_seconds{job="syncnet", instance="a"}', values: 0x412}
    promql_expr_test:
      - {expr: *firing, eval_time: 25h, exp_samples: []}
      - expr: *firing
        eval_time: 28h
        exp_samples: [{labels: '{alertname="SyncNetBackupMissing"}', value: 1}]
