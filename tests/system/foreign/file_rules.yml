# Unit tests for the rules about files, for `promtool test rules`. Time starts at 0.
rule_files: [../../../conf/alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      # Both servers report the lost file, which must raise one alert. Server a repairs its copies in time.
      - {series: 'syncnet_files_lost{job="syncnet", instance="a"}', values: 1x70}
      - {series: 'syncnet_files_lost{job="syncnet", instance="b"}', values: 1x70}
      - {series: 'syncnet_files_under_replicated{job="syncnet", instance="a"}', values: 3x20 0x50}
      - {series: 'syncnet_files_missing{job="syncnet", instance="a"}', values: 3x20 0x50}
      - {series: 'syncnet_files_corrupt{job="syncnet", instance="a"}', values: 0x70}
      - {series: 'syncnet_files_missing{job="syncnet", instance="b"}', values: 0x70}
      - {series: 'syncnet_files_corrupt{job="syncnet", instance="b"}', values: 1x70}
      - {series: 'syncnet_files_rejecting{job="syncnet", instance="a"}', values: 0 1 0x68}
      - {series: 'syncnet_files_rejecting{job="syncnet", instance="b"}', values: 1x70}
      - {series: 'syncnet_files_bytes{job="syncnet", instance="a"}', values: 80x30 95x40}
      - {series: 'syncnet_files_quota_bytes{job="syncnet", instance="a"}', values: 100x70}
    promql_expr_test:
      - expr: &firing count by (alertname, instance) (ALERTS{alertstate="firing", alertname=~"SyncNetFile.*"})
        eval_time: 15m
        exp_samples:
          - {labels: '{alertname="SyncNetFilesLost"}', value: 1}
          - {labels: '{alertname="SyncNetFilesUnderReplicated"}', value: 1}
          - {labels: '{alertname="SyncNetFilesRejected", instance="b"}', value: 1}
      - expr: *firing
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="SyncNetFilesLost"}', value: 1}
          - {labels: '{alertname="SyncNetFilesNotRepaired", instance="b"}', value: 1}
          - {labels: '{alertname="SyncNetFilesRejected", instance="b"}', value: 1}
          - {labels: '{alertname="SyncNetFileQuotaNearlyFull"}', value: 1}
