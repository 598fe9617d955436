# Unit tests for the rules about clocks, for `promtool test rules`.
rule_files: [../../../conf/alerts.yml]
tests:
  - interval: 1m
    input_series:
      - {series: 'syncnet_clock_skew_seconds{job="syncnet", instance="a"}', values: 2x10 -90x10 0x10}
      - {series: 'syncnet_log_time_ahead_seconds{job="syncnet", instance="a"}', values: 4x21 3600x10}
    promql_expr_test:
      - expr: &firing count by (alertname) (ALERTS{alertstate="firing", alertname=~"SyncNet(Clock|Time).*"})
        eval_time: 10m
        exp_samples: []
      - {expr: *firing, eval_time: 20m, exp_samples: [{labels: '{alertname="SyncNetClockSkew"}', value: 1}]}
      - {expr: *firing, eval_time: 30m, exp_samples: [{labels: '{alertname="SyncNetTimeInFuture"}', value: 1}]}
