# Alerts for Prometheus. They need the metrics of the setting "admin", fetched as job "parley".
groups:
  - name: parley
    rules:
      - alert: ParleyIsDown # look into the log of the server
        expr: up{job="parley"} == 0
        for: 1m
      - alert: ParleyRefusesConnections # the log says which limit was reached, and by whom
        expr: rate(parley_connections_refused_total[5m]) > 0
        for: 5m
      - alert: ParleyDisconnectsSlowReaders # the network is too slow, or a client does not read
        expr: rate(parley_sessions_ended_total{reason="slow_reader"}[10m]) > 0.1
        for: 10m
      - alert: ParleyQueueGrows # more unsent data than a few slow readers explain
        expr: parley_queued_bytes > 100e6
        for: 2m
      - alert: ParleyMemoryIsShort # soon inboxes will lose messages
        expr: parley_held_bytes > 0.8 * parley_held_limit_bytes
        for: 2m
      - alert: ParleyStoresNothing # the disk is full, or another program locks the history file
        expr: parley_history_failing > 0 or rate(parley_history_refused_total[5m]) > 0
        for: 1m
      - alert: ParleyBackupIsOld # set history-backup; if it is set, the log says why backups fail
        expr: time() - parley_history_backup_timestamp_seconds > 26 * 3600
        for: 30m
      - alert: ParleyNodeIsPartitioned # this node's users are alone, or get messages late
        expr: parley_cluster_partitioned > 0 or parley_cluster_lag_blocks > 1000
        for: 1m
      - alert: ParleyNodeIsMissing # for a cluster of three nodes; the number is that of the others
        expr: parley_cluster_other_nodes < 2
        for: 1m
      - alert: ParleyCertificateExpires # replace the files; with acme, check that port 443 is reachable
        expr: (parley_certificate_expiry_timestamp_seconds > 0) - time() < 14 * 86400
        for: 5m
