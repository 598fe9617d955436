# Unit tests for the rules about links, lost data, certificates and members, for `promtool test rules`. Time starts at 0.
rule_files: [../../../conf/alerts.yml]
evaluation_interval: 1m
tests:
  - interval: 1m
    input_series:
      # Both servers report the missing link, which must raise one alert. The other pair recovers too soon.
      - {series: 'syncnet_link_missing{job="syncnet", instance="a", servers="a,b"}', values: 1x70}
      - {series: 'syncnet_link_missing{job="syncnet", instance="b", servers="a,b"}', values: 1x70}
      - {series: 'syncnet_link_missing{job="syncnet", instance="a", servers="a,c"}', values: 0x4 1 0x65}
      - {series: 'syncnet_data_lost_timestamp_seconds{job="syncnet", instance="a"}', values: 0x70}
      - {series: 'syncnet_data_lost_timestamp_seconds{job="syncnet", instance="b"}', values: 0 60x70}
      # a: expires in 31 days. b: in 29 days, and for another host. c: after 10 minutes, when scrapes start to fail.
      # d: not valid yet. e and f: valid for 6 days, of which 2 days or 12 hours are left.
      - {series: 'syncnet_certificate_expiry_timestamp_seconds{job="syncnet", instance="e"}', values: 172800x70}
      - {series: 'syncnet_certificate_expiry_timestamp_seconds{job="syncnet", instance="f"}', values: 43200x70}
      - {series: 'syncnet_certificate_lifetime_seconds{job="syncnet", instance="e"}', values: 518400x70}
      - {series: 'syncnet_certificate_lifetime_seconds{job="syncnet", instance="f"}', values: 518400x70}
      - {series: 'syncnet_certificate_valid{job="syncnet", instance="e"}', values: 1x70}
      - {series: 'syncnet_certificate_valid{job="syncnet", instance="f"}', values: 1x70}
      - {series: 'syncnet_certificate_expiry_timestamp_seconds{job="syncnet", instance="a"}', values: 2678400x70}
      - {series: 'syncnet_certificate_expiry_timestamp_seconds{job="syncnet", instance="b"}', values: 2505600x70}
      - {series: 'syncnet_certificate_expiry_timestamp_seconds{job="syncnet", instance="c"}', values: 600x10 stale}
      - {series: 'syncnet_certificate_valid{job="syncnet", instance="a"}', values: 1x70}
      - {series: 'syncnet_certificate_valid{job="syncnet", instance="b"}', values: 1x70}
      - {series: 'syncnet_certificate_valid{job="syncnet", instance="c"}', values: 1x10 stale}
      - {series: 'syncnet_certificate_valid{job="syncnet", instance="d"}', values: 0x70}
      - {series: 'up{job="syncnet", instance="c"}', values: 1x10 0x60}
      - {series: 'syncnet_certificate_uncovered_hosts{job="syncnet", instance="a"}', values: 0x70}
      - {series: 'syncnet_certificate_uncovered_hosts{job="syncnet", instance="b"}', values: 1x70}
    promql_expr_test:
      - expr: &firing count by (alertname, instance, servers) (ALERTS{alertstate="firing", alertname=~"SyncNet(Link|Data|Cert).*"})
        eval_time: 5m
        exp_samples:
          - {labels: '{alertname="SyncNetLinkMissing", servers="a,b"}', value: 1}
          - {labels: '{alertname="SyncNetDataLost", instance="b"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateExpiring", instance="b"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateExpiring", instance="f"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateExpiring", instance="c"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateInvalid", instance="d"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateMismatch", instance="b"}', value: 1}
      - expr: *firing
        eval_time: 65m
        exp_samples:
          - {labels: '{alertname="SyncNetLinkMissing", servers="a,b"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateExpiring", instance="b"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateExpiring", instance="f"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateInvalid", instance="c"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateInvalid", instance="d"}', value: 1}
          - {labels: '{alertname="SyncNetCertificateMismatch", instance="b"}', value: 1}
  - interval: 1m
    input_series:
      # Five voters, of which one and then another fail. A learner joins. b is not the leader, and its view is ignored.
      - {series: 'syncnet_leader{job="syncnet", instance="a"}', values: 1x90}
      - {series: 'syncnet_members{job="syncnet", instance="a", role="voter"}', values: 5x90}
      - {series: 'syncnet_members{job="syncnet", instance="a", role="learner"}', values: 0x20 1x70}
      - {series: 'syncnet_voters_connected{job="syncnet", instance="a"}', values: 4x20 3x70}
      - {series: 'syncnet_leader{job="syncnet", instance="b"}', values: 0x90}
      - {series: 'syncnet_members{job="syncnet", instance="b", role="voter"}', values: 7x90}
      - {series: 'syncnet_members{job="syncnet", instance="b", role="learner"}', values: 1x90}
      - {series: 'syncnet_voters_connected{job="syncnet", instance="b"}', values: 5x90}
    promql_expr_test:
      - expr: &members count by (alertname) (ALERTS{alertstate="firing", alertname=~"SyncNet(NoSpare|Learner).*"})
        eval_time: 15m
        exp_samples: []
      - expr: *members
        eval_time: 70m
        exp_samples: [{labels: '{alertname="SyncNetNoSpareVoter"}', value: 1}]
      - expr: *members
        eval_time: 85m
        exp_samples:
          - {labels: '{alertname="SyncNetNoSpareVoter"}', value: 1}
          - {labels: '{alertname="SyncNetLearnerWaiting"}', value: 1}
