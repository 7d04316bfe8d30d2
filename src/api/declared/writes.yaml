# Every field and object that a manifest may declare, and that Muster itself writes, clears or deletes.
# "npm run generate" derives src/api/generated/own-writes.ts and docs/reference/who-writes-what.md from this file, and adds the
# references that follow a rename (x-muster-ref). src/api/declared/own-write.ts explains the keys.
# A cause is stored in users' objects, so it is never renamed. For each field, the first entry that matches applies.

fields:
  - cause: Failover
    by: an automatic failover
    writer: controller
    paths:
      Namespace: ['metadata.labels[muster.dev/replica-mode]', 'metadata.annotations[muster.dev/replica-heir]']

  - cause: ReplicaCommand
    by: a promotion or demotion
    writer: command
    # The Git server may have been lost together with the primary cluster.
    overrulesGit: true
    paths:
      Namespace:
        - metadata.labels[muster.dev/replica-mode]
        - metadata.annotations[muster.dev/replica-cluster]
        - metadata.annotations[muster.dev/replica-heir]

  - cause: Upgrade
    by: a rolling upgrade
    writer: controller
    while: evacuated
    paths:
      Member: [spec.evacuated, spec.evacuation]

  - cause: UpgradeEnd
    by: the end of a member's upgrade
    writer: controller
    repeat: applies
    paths:
      Member: [spec.evacuated, spec.evacuation]

  - cause: HostUpdate
    by: the update of a host
    writer: controller
    paths:
      Member: [spec.update]

  - cause: EvacuateCommand
    by: an evacuation
    writer: command
    while: evacuated
    paths:
      Member: [spec.evacuated, spec.evacuation]

  - cause: RequestCommand
    by: a command's request
    writer: command
    # The manifest has an earlier request, which would run again. And a UPS cannot wait for a commit.
    overrulesGit: true
    paths:
      BackupSchedule: [spec.drill.run, spec.run]
      Cluster: [spec.shutdown, spec.upgrade, spec.upgradeHold.finish]
      GitRepository: [spec.approvedCommit, 'metadata.annotations[muster.dev/sync-request]']
      Image: [spec.refresh]
      Instance:
        - metadata.annotations[muster.dev/force-stop]
        - metadata.annotations[muster.dev/ignore-autostart]
        - metadata.annotations[muster.dev/ignore-exit]
      InstanceSet: [spec.restartedAt, 'metadata.annotations[muster.dev/retry-rollout]']
      Member: ['metadata.annotations[muster.dev/discard-strays]', 'metadata.annotations[muster.dev/fenced]']
      Replicator: [spec.run]

  - cause: ShutdownEnd
    by: the end of a shutdown
    writer: controller
    paths:
      Cluster: [spec.shutdown]

  - cause: ClusterRestore
    by: a restore or recovery of the cluster
    writer: offline
    paths:
      BackupSchedule: [spec.suspend]
      Cluster: [spec.shutdown, spec.upgrade, spec.upgradeHold]
      GitRepository: [spec.suspend]
      Instance: [spec.expiresAt]
      Member: [spec.address, spec.evacuation.remove, 'metadata.annotations[muster.dev/assume-no-strays]']
      Replicator: [spec.schedule, 'metadata.annotations[muster.dev/schedule-before-restore]']

  - cause: Membership
    by: a member that joined, moved or was removed
    writer: controller
    paths:
      Member: [spec.address, spec.clientAddresses, spec.roles]
      Network: [spec.members]
      StoragePool: [spec.members]

  - cause: StraysDiscarded
    by: the discarding of strays
    writer: controller
    paths:
      Member: ['metadata.annotations[muster.dev/discard-strays]']

  - cause: RenameRefused
    by: the refusal of a new name
    writer: rename
    paths:
      Member: ['metadata.annotations[muster.dev/rename-to]']

  - cause: Rename
    by: a rename
    writer: rename
    hasReferences: true
    paths:
      InstanceSet: ['metadata.annotations[muster.dev/same-template]']

  - cause: RenameEnd
    by: the end of a rename
    writer: controller
    paths:
      Instance: ['metadata.annotations[muster.dev/identity]']

  - cause: Rollout
    by: its InstanceSet
    writer: controller
    while: ownedBySet
    paths:
      Instance: [spec, metadata.labels, metadata.annotations]

  - cause: MemberLost
    by: the loss of its member
    writer: controller
    paths:
      Instance: [spec.placement.member]
      StorageVolume: [spec.member]

  - cause: Cleanup
    by: the cleanup of an Operation or a restore
    writer: controller
    paths:
      Image: [spec.source.member, spec.expiresAt]
      Instance:
        - spec.image
        - spec.moveToPool
        - spec.renamedFrom
        - spec.running
        - spec.security.protectedFromDeletion
        - metadata.annotations[muster.dev/source]

  - cause: Operation
    by: an Operation
    writer: operation
    # All of an instance's settings, for a Restore with spec.withSettings.
    paths:
      Image: [spec]
      Instance: [spec, metadata.annotations]

  - cause: Restore
    by: a restore
    writer: restore
    paths:
      '*': [spec, data]

  - cause: RestoredMetadata
    by: a restore
    writer: restore
    # Tools track their objects by labels and annotations, and muster.dev/prune protects them.
    repeat: applies
    paths:
      '*': [metadata.labels, metadata.annotations]

  - cause: TransferStep
    by: a Transfer
    writer: transfer
    paths:
      Instance: [spec.hold, spec.live, spec.restore, spec.running]
      StorageVolume: [spec.hold, spec.restore]

  - cause: Replication
    by: replication
    writer: transfer
    while: standby
    paths:
      Instance: [spec, metadata.labels, metadata.annotations]
      NetworkACL: [spec]
      NetworkAddressSet: [spec]
      Profile: [spec]
      StorageVolume: [spec, metadata.labels, metadata.annotations]

  - cause: Refresh
    by: a Transfer that overwrote it
    writer: transfer
    paths:
      Instance: [spec]
      StorageVolume: [spec]

  - cause: TransferredMetadata
    by: a Transfer that overwrote it
    writer: transfer
    repeat: applies
    paths:
      Instance: [metadata.labels, metadata.annotations]
      StorageVolume: [metadata.labels, metadata.annotations]

  - cause: OriginalRequest
    by: the protection of a transferred disk
    writer: admission
    paths:
      Instance: [spec.from, spec.moveToPool, spec.rebuild, spec.renamedFrom, spec.restore]
      StorageVolume: [spec.from, spec.restore]

  - cause: SeveralWriters
    by: the writers that it already has
    writer: controller
    paths:
      StorageVolume: [spec.shared]

  - cause: ReplicatorRun
    by: its Replicator
    writer: controller
    paths:
      Transfer: [spec.pool, spec.request, spec.withoutVolumes]

  - cause: Sharing
    by: the sharing of namespace default
    writer: controller
    paths:
      Image: [spec, metadata.annotations]
      Profile: [spec, metadata.annotations]

  - cause: Derived
    by: the object that it belongs to
    writer: controller
    paths:
      NetworkPort: [spec, metadata.labels]
      Snapshot: [spec.expiresAt]

  - cause: Webhook
    by: a webhook
    writer: controller
    paths:
      GitRepository: ['metadata.annotations[muster.dev/sync-request]']

  - cause: TokenUsed
    by: the use of its trust token
    writer: controller
    paths:
      Identity: [spec.certificates, spec.trustToken]

  - cause: Renewal
    by: the use or renewal of a token, key or certificate
    writer: controller
    paths:
      ConfigMap: [data]
      Secret: [data, metadata.annotations]

  - cause: Release
    by: the installed release
    writer: controller
    paths:
      CustomResourceDefinition: [spec, metadata.annotations]

# Muster and its commands clear these fields to get the default. If a manifest spells the default out, it stays.
defaults:
  BackupSchedule: { spec.suspend: false }
  GitRepository: { spec.suspend: false }
  Instance: { spec.frozen: false, spec.running: true, spec.statefulStop: false }
  InstanceSet: { spec.paused: false }
  Member:
    spec.evacuated: false
    spec.evacuation.ignoreBudgets: false
    spec.evacuation.ignoreQuorum: false
    spec.evacuation.remove: false
    spec.evacuation.skipReturn: false

# The same manifest does not create these objects again.
tombstones:
  Renamed: { was: renamed, kinds: [Instance, Member, Snapshot] }
  Moved: { was: moved, kinds: [Instance, Snapshot, StorageVolume] }
  MemberRemoved: { was: removed from the cluster, kinds: [CephDisk, Member] }
  Finished: { was: deleted after it had finished, kinds: [BackupRestore, Operation] }
  Revoked: { was: used up or revoked, kinds: [Secret], isPermanent: true }

# The same manifest creates these objects again.
recreated:
  - when: it is ephemeral and has stopped. Git backs off if that repeats.
    kinds: [Instance]
  - when: its member is removed by force, or its InstanceSet no longer needs it
    kinds: [Instance]
  - when: it expires. It comes back without content, and stays.
    kinds: [Image, Instance, Snapshot]
  - when: the Operation, Transfer or restore that created it has failed or ended
    kinds: ['*']
  - when: its owner, its namespace or its CRD is deleted
    kinds: ['*']
  - when: its controller no longer needs it
    kinds: [Image, NetworkPort, Profile, RestorePoint, Secret, Transfer, TrashItem]
