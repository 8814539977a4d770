# Alerts for clusters of etcd-cluster. 'etcd-cluster help alerts' shows how to load them, and what to do when one fires.
groups:
  - name: etcd-cluster
    rules:
      - alert: EtcdNoTargets
        expr: >-
          absent(up{job=~".*etcd.*"})
        for: 5m
        labels:
          severity: critical
        annotations:
          summary: "Prometheus has no member of etcd to scrape"
          description: >-
            Prometheus knows no target in a job with etcd in its name, so no other alert about etcd can fire. Check
            the list of targets.
          runbook: etcd-cluster help alerts#etcdnotargets
      - alert: EtcdNoQuorum
        expr: >-
          sum by (cluster) (up{job=~".*etcd.*"}) < (count by (cluster) (up{job=~".*etcd.*"}) + 1) / 2
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.cluster }} has no quorum"
          description: >-
            Only {{ $value }} members of {{ $labels.cluster }} answer, which is less than a majority. The cluster
            accepts no writes. Start the other members.
          runbook: etcd-cluster help alerts#etcdnoquorum
      - alert: EtcdNoLeader
        expr: >-
          etcd_server_has_leader{job=~".*etcd.*"} == 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} has no leader"
          description: >-
            {{ $labels.instance }} runs, but cannot reach a majority of the members. Its clients cannot write. Check
            the network between the members.
          runbook: etcd-cluster help alerts#etcdnoleader
      - alert: EtcdAlarm
        expr: >-
          max by (cluster, type) (etcdcluster_alarm) > 0
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.cluster }} reports the alarm {{ $labels.type }}"
          description: >-
            NOSPACE: the database has reached its quota, and the cluster accepts no writes. Run 'etcd-cluster
            free-space'. CORRUPT: the data of the members differ.
          runbook: etcd-cluster help alerts#etcdalarm
      - alert: EtcdDatabaseAlmostFull
        expr: >-
          etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"} / etcd_server_quota_backend_bytes > 0.95
        for: 1m
        labels:
          severity: critical
        annotations:
          summary: "The database of {{ $labels.instance }} of {{ $labels.cluster }} is almost full"
          description: >-
            The database uses {{ $value | humanizePercentage }} of its quota. At 100 %, the cluster accepts no
            writes. Run 'etcd-cluster free-space'.
          runbook: etcd-cluster help alerts#etcddatabasealmostfull
      - alert: EtcdMemberDown
        expr: >-
          up{job=~".*etcd.*"} == 0
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.instance }} of {{ $labels.cluster }} is down"
          description: >-
            Prometheus has not reached this member for 5 minutes. The cluster has fewer spare members until it is
            back.
          runbook: etcd-cluster help alerts#etcdmemberdown
      - alert: EtcdLeaderChanges
        expr: >-
          max by (cluster) (increase(etcd_server_leader_changes_seen_total{job=~".*etcd.*"}[15m])) > 3.5
        for: 1m
        labels:
          severity: warning
        annotations:
          summary: "The leader of {{ $labels.cluster }} changes often"
          description: >-
            The leader has changed {{ $value | humanize }} times in 15 minutes. Each change interrupts all writes.
            Slow disks and a slow network are the usual reasons.
          runbook: etcd-cluster help alerts#etcdleaderchanges
      - alert: EtcdDatabaseLarge
        expr: >-
          etcd_mvcc_db_total_size_in_bytes{job=~".*etcd.*"} / etcd_server_quota_backend_bytes > 0.8
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The database of {{ $labels.instance }} of {{ $labels.cluster }} is large"
          description: >-
            The database uses {{ $value | humanizePercentage }} of its quota. At 100 %, the cluster accepts no
            writes. Run 'etcd-cluster free-space'.
          runbook: etcd-cluster help alerts#etcddatabaselarge
      - alert: EtcdSlowDisk
        expr: >-
          histogram_quantile(0.99, sum by (cluster, instance, le)
          (rate(etcd_disk_wal_fsync_duration_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.1
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The disk of {{ $labels.instance }} of {{ $labels.cluster }} is slow"
          description: >-
            One of 100 writes to the log of etcd takes {{ $value | humanizeDuration }} or longer. It should take
            less than 10 ms.
          runbook: etcd-cluster help alerts#etcdslowdisk
      - alert: EtcdSlowNetwork
        expr: >-
          histogram_quantile(0.99, sum by (cluster, instance, To, le)
          (rate(etcd_network_peer_round_trip_time_seconds_bucket{job=~".*etcd.*"}[5m]))) > 0.15
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The network of {{ $labels.instance }} of {{ $labels.cluster }} is slow"
          description: >-
            One of 100 messages from {{ $labels.instance }} to the member with the ID {{ $labels.To }} takes {{
            $value | humanizeDuration }} or longer.
          runbook: etcd-cluster help alerts#etcdslownetwork
      - alert: EtcdRequestsFail
        expr: >-
          sum by (cluster) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_type="unary",
          grpc_method!="Authenticate",
          grpc_code=~"Unknown|DeadlineExceeded|ResourceExhausted|Internal|Unavailable|DataLoss"}[5m])) / (sum by
          (cluster) (rate(grpc_server_handled_total{job=~".*etcd.*", grpc_type="unary"}[5m])) > 1) > 0.05
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "Requests to {{ $labels.cluster }} fail"
          description: >-
            {{ $value | humanizePercentage }} of all requests fail because of the cluster, not because of the
            client.
          runbook: etcd-cluster help alerts#etcdrequestsfail
      - alert: EtcdBackupLate
        # A host that knows no backup reports since when it should. A new host must not hide the others.
        expr: >-
          time() - (max by (cluster) (etcdcluster_backup_timestamp_seconds unless
          etcdcluster_backup_timestamp_seconds == etcdcluster_backup_configured_timestamp_seconds)
          or min by (cluster) (etcdcluster_backup_timestamp_seconds)) > 2 * max by (cluster)
          (etcdcluster_backup_interval_seconds)
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The newest backup of {{ $labels.cluster }} is old"
          description: >-
            The newest backup is {{ $value | humanizeDuration }} old, which is more than twice the interval.
          runbook: etcd-cluster help alerts#etcdbackuplate
      - alert: EtcdBackupStoreProblem
        expr: >-
          max by (cluster) (etcdcluster_backup_problem) > 0
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "The backup store of {{ $labels.cluster }} has a problem"
          description: >-
            The last backup is in the store, but the store is damaged, or old backups were not removed. 'status' prints
            the reason.
          runbook: etcd-cluster help alerts#etcdbackupstoreproblem
      - alert: EtcdDrillFailed
        expr: >-
          max by (cluster) (etcdcluster_drill_timestamp_seconds{result="failed"}) > max by (cluster)
          (etcdcluster_drill_timestamp_seconds{result="passed"}) or time() - max by (cluster)
          (etcdcluster_drill_timestamp_seconds) > 21 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "No new backup of {{ $labels.cluster }} is known to be good"
          description: >-
            The last drill could not restore a backup, or it was more than three weeks ago.
          runbook: etcd-cluster help alerts#etcddrillfailed
      - alert: EtcdDrillNeverRan
        expr: >-
          time() - min by (cluster) (etcdcluster_backup_configured_timestamp_seconds) > 3 * 86400 unless on (cluster)
          etcdcluster_drill_timestamp_seconds
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "No backup of {{ $labels.cluster }} was ever tested"
          description: >-
            Backups have been configured for {{ $value | humanizeDuration }}, but no host reports a drill.
          runbook: etcd-cluster help alerts#etcddrillneverran
      - alert: EtcdCertificateExpiresVerySoon
        expr: >-
          min by (cluster, member, certificate) (etcdcluster_certificate_not_after_timestamp_seconds) - time() < 7 *
          86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.cluster }}: a certificate of {{ $labels.member }} expires within a week"
          description: >-
            The certificate {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}. After that, other
            members or clients cannot connect to this member. If the name of the certificate ends in -ca, rotate the
            authorities ('etcd-cluster help certificates'). Otherwise run 'pulumi up': it renews the certificate without a restart.
          runbook: etcd-cluster help alerts#etcdcertificateexpiresverysoon
      - alert: EtcdCertificateExpiresSoon
        expr: >-
          min by (cluster, member, certificate) (etcdcluster_certificate_not_after_timestamp_seconds) - time() < 30 *
          86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }}: a certificate of {{ $labels.member }} expires soon"
          description: >-
            The certificate {{ $labels.certificate }} expires in {{ $value | humanizeDuration }}. If the name of
            the certificate ends in -ca, rotate the authorities ('etcd-cluster help certificates'). Otherwise run 'pulumi up': it
            renews the certificate without a restart.
          runbook: etcd-cluster help alerts#etcdcertificateexpiressoon
      - alert: EtcdClientCertificateExpiresVerySoon
        expr: >-
          max by (cluster, client) (etcdcluster_client_not_after_timestamp_seconds) - time() < 7 * 86400
        for: 10m
        labels:
          severity: critical
        annotations:
          summary: "{{ $labels.cluster }}: the certificate of the client {{ $labels.client }} expires within a week"
          description: >-
            This certificate, or a copy of a previous one, expires in {{ $value | humanizeDuration }}. After that, the
            client cannot connect. Run 'pulumi up': it prints which copies to replace, and how to confirm that.
          runbook: etcd-cluster help alerts#etcdclientcertificateexpiresverysoon
      - alert: EtcdClientCertificateExpiresSoon
        expr: >-
          max by (cluster, client) (etcdcluster_client_not_after_timestamp_seconds) - time() < 30 * 86400
        for: 10m
        labels:
          severity: warning
        annotations:
          summary: "{{ $labels.cluster }}: the certificate of the client {{ $labels.client }} expires soon"
          description: >-
            This certificate, or a copy of a previous one, expires in {{ $value | humanizeDuration }}. After that, the
            client cannot connect. Run 'pulumi up': it prints which copies to replace, and how to confirm that.
          runbook: etcd-cluster help alerts#etcdclientcertificateexpiressoon
      - alert: EtcdFilesChanged
        expr: >-
          etcdcluster_changed_files > 0
        for: 1h
        labels:
          severity: warning
        annotations:
          summary: "Files of etcd on {{ $labels.member }} of {{ $labels.cluster }} were changed"
          description: >-
            {{ $value }} files of the release, the settings or the certificates differ from what 'pulumi up' has
            installed. The next restart may use them.
          runbook: etcd-cluster help alerts#etcdfileschanged
      - alert: EtcdMetricsMissing
        expr: >-
          count by (cluster) (up{job=~".*etcd.*"} == 1) > (count by (cluster) (count by (cluster, member)
          (etcdcluster_certificate_not_after_timestamp_seconds and on (cluster, member) etcdcluster_alarm)) or 0 * count
          by (cluster) (up{job=~".*etcd.*"}))
        for: 15m
        labels:
          severity: warning
        annotations:
          summary: "Metrics about the backups, certificates or alarms of {{ $labels.cluster }} are missing"
          description: >-
            Prometheus reaches {{ $value }} members, but does not get these metrics from all of their hosts, so the
            alerts that need them cannot fire. Check metrics_textfile, and that Prometheus scrapes node_exporter there.
          runbook: etcd-cluster help alerts#etcdmetricsmissing
      - alert: EtcdMetricsOld
        expr: >-
          time() - node_textfile_mtime_seconds{file=~".*etcd-cluster[.]prom"} > 600
        for: 5m
        labels:
          severity: warning
        annotations:
          summary: "The metrics about backups, certificates and alarms of {{ $labels.instance }} are old"
          description: >-
            The host has written no new metrics for {{ $value | humanizeDuration }}, so alerts about backups,
            certificates and alarms may be wrong.
          runbook: etcd-cluster help alerts#etcdmetricsold
