# Unit tests for the rules about missed pages, for `promtool test rules`. Time starts at 0.
rule_files: [../../../conf/alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      # Every server reports the missed pages, but only the sender counts what it gives up.
      - {series: 'syncnet_pages_missed{job="syncnet", instance="a"}', values: 0x4 2x5 0x70}
      - {series: 'syncnet_pages_missed{job="syncnet", instance="b"}', values: 0x4 2x5 0x70}
      - {series: 'syncnet_delivery_missed_total{job="syncnet", instance="a"}', values: 0x80}
      - {series: 'syncnet_delivery_missed_total{job="syncnet", instance="b"}', values: 0x4 1x75}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing", alertname=~"SyncNet.*Missed"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="SyncNetPagesMissed"}', value: 1}
          - {labels: '{alertname="SyncNetNotificationsMissed"}', value: 1}
      - expr: *firing
        eval_time: 70m
        exp_samples: []
