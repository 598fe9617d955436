# Alert rules for Prometheus. Name this file below `rule_files` in prometheus.yml, and call the job that reads the servers `syncnet`:
#
#   scrape_configs:
#     - job_name: syncnet
#       static_configs: [{targets: ["10.0.0.1:8010", "10.0.0.2:8010", "10.0.0.3:8010"]}]
groups:
  - name: syncnet
    rules:
      - alert: SyncNetNoQuorum
        expr: sum(syncnet_ready{job="syncnet"}) == 0 or absent(syncnet_ready{job="syncnet"})
        for: 10s
        labels: {severity: critical}
        annotations:
          summary: No message is taken by any server
          description: A majority of the servers must run and reach each other. `syncnetctl status` shows which do.
      - alert: SyncNetServerDown
        expr: up{job="syncnet"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} doesn't answer"
          description: The others go on. Until it is back, fewer of them may fail.
      - alert: SyncNetNotReady
        expr: syncnet_ready{job="syncnet"} == 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} runs, and can't serve clients"
          description: It is being repaired, or can't reach the others. Its log says which.
      - alert: SyncNetBehind
        expr: syncnet_follower_lag_entries{job="syncnet"} > 10000
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.server }} is {{ $value }} entries behind"
          description: Its disk or its network is too slow. If the leader fails now, it can't take over.
      - alert: SyncNetDamage
        expr: syncnet_log_unreadable_entries{job="syncnet"} > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} can't read {{ $value }} entries of its log"
          description: They are fetched from the others, which takes seconds if one of them has them. Look at the disk.
      - alert: SyncNetDiskFull
        expr: syncnet_disk_free_bytes{job="syncnet"} < 1e9
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has {{ $value | humanize1024 }}B of disk space left"
          description: Without space a server takes nothing new. Free some, or set `retention`.
      - alert: SyncNetSlowDisk
        expr: histogram_quantile(0.9, rate(syncnet_log_sync_seconds_bucket{job="syncnet"}[5m])) > 0.1
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "A tenth of the syncs of {{ $labels.instance }} takes longer than {{ $value | humanizeDuration }}"
          description: Every message waits for the second fastest of three disks.
      - alert: SyncNetUnsteady
        expr: increase(syncnet_leader_changes_total{job="syncnet"}[15m]) > 10
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has seen {{ $value | humanize }} changes of the leader in a quarter of an hour"
          description: Something is cut off again and again, or the timing is too tight for the network.
      - alert: SyncNetNearlyFull
        expr: syncnet_used_ratio{job="syncnet", of!~".*_bytes|questions"} > 0.7
        for: 5m
        labels: {severity: warning}
        annotations:
          summary: "{{ $labels.instance }} has used {{ $value | humanizePercentage }} of its {{ $labels.of }}"
          description: From 75 % on, users who hold more than their share are rejected; at 100 %, all are.
