# Alerts for Prometheus: name this file in its rule_files. They take one job for each cluster, with "muster" in its name.
# What is said of the cluster as a whole comes from the member that leads; "max by" keeps an alert pending while that changes.
groups:
  - name: muster-members
    rules:
      - alert: MusterNoLeader
        expr: max by (job) (muster_store_has_leader) == 0
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: No member of {{ $labels.job }} knows of a leader, so nothing can be changed or healed.
      - alert: MusterUnreachable
        expr: max by (job) (up{job=~".*muster.*"}) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: No member of {{ $labels.job }} gives its metrics. They are down, or the token has ended.
      - alert: MusterMemberOffline
        expr: max by (job, member) (muster_cluster_member_online == 0 unless muster_cluster_member_evacuated == 1)
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.member }} is offline, and was not evacuated.
      - alert: MusterMemberUnreachable
        expr: max by (job, member) (muster_cluster_member_unreachable) == 1
        for: 2m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.member }} sends heartbeats, but the other members cannot connect to it.
      - alert: MusterQuorumAtRisk
        expr: >-
          max by (job) (muster_cluster_voters_online < muster_cluster_voters
          and muster_cluster_voters_online <= floor(muster_cluster_voters / 2) + 1)
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Only {{ $value }} voters are online. The loss of one more stops every change.
      - alert: MusterDatabaseDiskLow
        expr: muster_store_disk_free_bytes < 2 * muster_store_disk_needed_bytes
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The disk of the database on {{ $labels.instance }} is nearly full.
      - alert: MusterCertificateExpiring
        expr: max by (job) (muster_cluster_certificates_expiring) == 1
        for: 1h
        labels: { severity: warning }
        annotations:
          summary: A certificate ends within 30 days. The condition CertificatesValid of the Cluster says which.
      - alert: MusterMemberNeedsReboot
        expr: max by (job, member) (muster_cluster_member_needs_reboot) == 1
        for: 1d
        labels: { severity: info }
        annotations:
          summary: Member {{ $labels.member }} has updates that wait for a reboot.
      - alert: MusterClockWrong
        expr: max by (job, member) (muster_cluster_member_clock_wrong) == 1
        for: 10m
        labels: { severity: warning }
        annotations:
          summary: Member {{ $labels.member }} distrusts its host's clock.
      - alert: MusterNetworkNotReady
        expr: max by (job, name) (muster_network_ready) == 0
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Network {{ $labels.name }} has failed on a member, or its tunnels lose packets.
      - alert: MusterUpgradePaused
        expr: max by (job) (muster_cluster_upgrade_paused) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: An upgrade has paused, and a member may be left evacuated.

  - name: muster-storage
    rules:
      - alert: MusterPoolDown
        expr: max by (job, member, pool) (muster_pool_up) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Member {{ $labels.member }} cannot use pool {{ $labels.pool }}.
      - alert: MusterPoolAlmostFull
        expr: max by (job, member, pool) (muster_pool_used_bytes / muster_pool_size_bytes) >= 0.95
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: Pool {{ $labels.pool }} on {{ $labels.member }} is {{ $value | humanizePercentage }} full.
      - alert: MusterPoolUnhealthy
        expr: max by (job, pool) (muster_cluster_pool_healthy) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Pool {{ $labels.pool }} is running full, or one of its disks is failing.
      - alert: MusterCephDown
        expr: max by (job, name) (muster_ceph_ready) == 0
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: CephCluster {{ $labels.name }} does not serve all of its data.
      - alert: MusterCephUnhealthy
        expr: max by (job, name) (muster_ceph_healthy) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: CephCluster {{ $labels.name }} has a warning.

  - name: muster-instances
    rules:
      - alert: MusterInstanceNotReady
        expr: max by (job, namespace, name) (muster_instance_ready) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Instance {{ $labels.namespace }}/{{ $labels.name }} is not as its spec wants it.
      - alert: MusterInstanceDegraded
        expr: max by (job, namespace, name) (muster_instance_degraded) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: Instance {{ $labels.namespace }}/{{ $labels.name }} has had an OOM kill, is short of memory or disk space, or has lost lxcfs.
      - alert: MusterInstanceUnprotected
        expr: max by (job, namespace, name) (muster_instance_protected) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Instance {{ $labels.namespace }}/{{ $labels.name }} lacks a standby copy, healing or snapshots that it asks for.
      - alert: MusterInstanceSetUnprotected
        expr: max by (job, namespace, name) (muster_instance_set_survivable) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: InstanceSet {{ $labels.namespace }}/{{ $labels.name }} would not survive the loss that it must survive.
      - alert: MusterVolumeUnprotected
        expr: max by (job, namespace, name) (muster_volume_protected) == 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: The scheduled snapshots of volume {{ $labels.namespace }}/{{ $labels.name }} are not taken.
      - alert: MusterReplicatorLagging
        expr: max by (job, namespace, name) (muster_replicator_lagging + muster_replicator_failed) > 0
        for: 15m
        labels: { severity: warning }
        annotations:
          summary: Replicator {{ $labels.namespace }}/{{ $labels.name }} has failed, or its copies are too old.
      - alert: MusterBackupFailed
        expr: max by (job, schedule) (muster_backup_failed) == 1
        for: 5m
        labels: { severity: warning }
        annotations:
          summary: The last run of {{ $labels.schedule }} has made no complete backup.
      - alert: MusterBackupMissing
        expr: max by (job, schedule) (muster_backup_missing) == 1
        for: 15m
        labels: { severity: critical }
        annotations:
          summary: The destination of {{ $labels.schedule }} cannot be listed, or has lost its newest complete backup.
      - alert: MusterBackupDrillFailed
        expr: max by (job, schedule) (muster_backup_drill_failed) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The last drill of {{ $labels.schedule }} could not restore and start its instances.
      - alert: MusterBackupUnlocked
        expr: max by (job, schedule) (muster_backup_unlocked) == 1
        for: 5m
        labels: { severity: critical }
        annotations:
          summary: The backups of {{ $labels.schedule }} are not locked until its next run.
      - alert: MusterBackupTampered
        expr: max by (job, schedule) (muster_backup_tampered) == 1
        for: 1m
        labels: { severity: critical }
        annotations:
          summary: Files of the locked backups of {{ $labels.schedule }} were deleted or replaced. The bucket's credentials may be stolen.
      - alert: MusterBackupTooOld
        expr: max by (job, schedule) (muster_backup_overdue) == 1
        for: 1h
        labels: { severity: critical }
        annotations:
          summary: Two runs of {{ $labels.schedule }} were due since its newest complete backup.
