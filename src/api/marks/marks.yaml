# Every label and annotation under muster.dev/. "npm run generate" derives generated/marks.ts and the reference page.
# metadata-key-rules.ts explains guard, copy and restore. setBy (user, lxd or internal) chooses the table on the page.

acme-directory:
  part: annotation
  setBy: internal
  on: Secret
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The URL of the ACME directory that issued the certificate.

adopted-from:
  part: label
  setBy: internal
  on: what `muster adopt` creates
  guard: deleter
  copy: drop
  restore: drop
  meaning: >-
    The ID of its former LXD or Incus server.

adoption:
  part: annotation
  setBy: internal
  on: Instance, StorageVolume
  guard: deleter
  copy: drop
  restore: drop
  meaning: >-
    The stage of `muster adopt`: `copying`, `taken`, `confirmed` or `undone`.

aggregate-to:
  part: label
  setBy: user
  on: ClusterRole
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `viewer`, `operator` or `manager`: adds the rules to the role `muster:VALUE`, and to the roles after it in this
    list.

assume-no-strays:
  part: annotation
  setBy: user
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: place new instances although this member has not reported its instances since a
    [recovery](../how-to/disaster-recovery.md). An instance can then run twice.

awaits-grant:
  part: annotation
  setBy: lxd
  on: Operation, Transfer
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The copy may lack a grant for a minute, because an automatic grant is added only once the copy has a UID.

backup:
  part: label
  setBy: internal
  on: Snapshot, Image
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The BackupSchedule that took the Snapshot, or the UID of the owner of the disk that the Image carries.

backup-index-digest:
  part: annotation
  setBy: internal
  on: BackupRestore
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The SHA-256 of the backup's index as the client has read it. Members read the disks from the schedule's destination only if it has the same index.

carried:
  part: annotation
  setBy: internal
  on: Profile, NetworkACL, NetworkAddressSet
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: a Transfer created it, and replication keeps it equal to its original.

changed-field-count:
  part: annotation
  setBy: internal
  on: audit events
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The number of fields that an update or patch changed.

changed-fields:
  part: annotation
  setBy: internal
  on: audit events
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The paths of the first 20 of them, as a JSON array.

cloud-init-id:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: keep
  meaning: >-
    The original's instance ID, which keeps cloud-init from running again.

compose-network:
  part: label
  setBy: user
  on: Instance
  guard: writer
  copy: keep
  restore: keep
  meaning: >-
    `internal`: the NetworkACL from `muster compose` limits it to the instances of its project.

compromised:
  part: annotation
  setBy: user
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: deleting the Member is forced, and replaces the keys that were on its disk. Set by `muster cluster remove
    --compromised`.

contact:
  part: annotation
  setBy: user
  on: ResourceQuota, LimitRange, Restriction, Namespace, Cluster
  guard: writer
  copy: drop
  restore: keep
  meaning: >-
    Whom [tenants](../how-to/tenants.md) should ask when a limit refuses their request.

copy-of:
  part: annotation
  setBy: internal
  on: Image, Profile
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    On a [shared copy](../how-to/tenants.md#share-images-and-profiles): the name of its original in `default`.

created-by-operation:
  part: annotation
  setBy: internal
  on: Instance, StorageVolume, Image
  guard: creator
  copy: drop
  restore: drop
  meaning: >-
    The UID of the Operation that created it, and deletes it on failure.

definition-hash:
  part: annotation
  setBy: internal
  on: CustomResourceDefinition
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    A hash of the built-in definition that was last applied.

deleted-by:
  part: annotation
  setBy: internal
  on: Namespace, InstanceSet
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The user who deleted it, whom its trash items name.

deleted-with:
  part: annotation
  setBy: internal
  on: audit events
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The path of the request that deleted the object's owner.

description:
  part: annotation
  setBy: user
  on: ClusterRole, Namespace
  guard: writer
  copy: drop
  restore: keep
  meaning: >-
    A description for people. The web page shows that of a role.

discard-strays:
  part: annotation
  setBy: user
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Comma-separated IDs of strays (orphans) that the member deletes, with their disks. Set by `muster stray discard`.

drill:
  part: label
  setBy: internal
  on: Namespace, BackupRestore
  guard: cluster
  copy: drop
  restore: drop
  meaning: >-
    The BackupSchedule whose drill created it.

dry-run:
  part: annotation
  setBy: internal
  on: audit events
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: the request was a dry run.

exported:
  part: annotation
  setBy: internal
  on: Image, Snapshot
  guard: writer
  copy: drop
  restore: keep
  meaning: >-
    `true`: it belongs to an export. An instance of such an Image is not initialized as new.

feature-level:
  part: annotation
  setBy: internal
  on: CustomResourceDefinition
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The level of the release that applied it, so that an older leader leaves it unchanged.

exit-code:
  part: annotation
  setBy: internal
  on: Event
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Of an Event with the reason `Ended`: the exit code of the ephemeral container, if it has exited by itself.

fenced:
  part: annotation
  setBy: user
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Confirms that an offline host is powered off. The value is the `lastTransitionTime` of its `Online` condition, so it
    applies to one outage. Set by `muster cluster fenced`.

force-removal:
  part: annotation
  setBy: user
  on: Member, CephCluster, CephDisk
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: delete the object even if data is lost with it. `muster cluster remove --force` sets it on a Member.

force-stop:
  part: annotation
  setBy: user
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `PID@STARTED`, from `status.pid` and `status.startedAt`: when this run has to stop, it is killed without a shutdown.
    It does not affect later runs.

former-settings:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Its settings before the running Operation restored those of a snapshot. They go to the trash with the former disk.

former-spec:
  part: annotation
  setBy: internal
  on: Snapshot
  guard: creator
  copy: drop
  restore: drop
  meaning: >-
    The spec, as JSON, that its instance had before a restore overwrote it.

git-repository:
  part: label
  setBy: internal
  on: any kind
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The GitRepository that manages the object.

host-claim:
  part: label
  setBy: internal
  on: Instance, StorageVolume
  guard: deleter
  copy: drop
  restore: drop
  meaning: >-
    The run of `muster host create` that created it.

hwaddrs:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The default MAC addresses that a restored instance keeps, such as `{"eth0":"00:16:3e:01:02:03"}`.

identity:
  part: annotation
  setBy: internal
  on: Instance, StorageVolume
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `NAME/UID`: the UID that it had before a rename, a move or a restore, by which its backups and trash items are
    found. It counts only under that name.

ignore-autostart:
  part: annotation
  setBy: user
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The value of `status.autostart.bootID`: `spec.running` applies again instead of `boot.autostart`. `muster start` and
    `stop` write it. It does not affect later boots.

ignore-exit:
  part: annotation
  setBy: user
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The value of `status.exit.id`: the instance runs again despite `boot.restartPolicy`. `muster start` and `stop` write
    it. It does not affect later exits.

inherit-backups:
  part: annotation
  setBy: user
  on: BackupSchedule
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Comma-separated UIDs of namespaces that may [restore the backups](../how-to/tenants.md#backups) of former namespaces
    of the same name.

instance-set:
  part: label
  setBy: internal
  on: Instance, StorageVolume, Operation
  guard: deleter
  copy: drop
  restore: sameName
  meaning: >-
    The InstanceSet that created it, or adopts it. Replication carries it.

join-token:
  part: label
  setBy: internal
  on: Secret
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: the Secret holds a join token.

lxd-client:
  part: label
  setBy: internal
  on: Identity, RoleBinding
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: created for a [client of LXD's API](lxd-api/access.md). The Identity is deleted with its last certificate.

lxd-image:
  part: annotation
  setBy: lxd
  on: Image
  guard: writer
  copy: shared
  restore: keep
  meaning: >-
    The alias, properties, file name, public mark and expiry date that a client of [LXD's
    API](lxd-api/resources.md#images) gave the image.

lxd-pending:
  part: annotation
  setBy: lxd
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    This member's keys of the pools and networks that are [defined but not yet
    created](lxd-api/resources.md#member-by-member).

lxd-spellings:
  part: annotation
  setBy: lxd
  on: any kind that LXD has
  guard: writer
  copy: shared
  restore: keep
  meaning: >-
    How a client of [LXD's API](lxd-api/index.md) wrote values whose fields have another spelling, such as `256MiB`. It
    is safe to remove.

maas-machine:
  part: annotation
  setBy: internal
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The host's machine in MAAS. LXD: `maas.machine`.

made-host:
  part: label
  setBy: internal
  on: ConfigMap
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: the record of a host from `muster host create`.

manifest:
  part: annotation
  setBy: internal
  on: any kind
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The manifest directory and file that the object was applied from.

manifest-directory:
  part: annotation
  setBy: internal
  on: ConfigMap
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    On the inventory of a manifest directory: its path.

manifest-sha256:
  part: annotation
  setBy: internal
  on: any kind
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    A hash of the default manifest that was last applied.

old-id:
  part: annotation
  setBy: internal
  on: Instance, StorageVolume
  guard: deleter
  copy: drop
  restore: drop
  meaning: >-
    Identifies the original in LXD or Incus, even if its name is reused there.

old-name:
  part: annotation
  setBy: internal
  on: what `muster adopt` creates
  guard: deleter
  copy: drop
  restore: drop
  meaning: >-
    The object's name in LXD or Incus.

out-of-service:
  part: label
  setBy: user
  on: Instance
  guard: writer
  copy: keep
  restore: keep
  meaning: >-
    With `true`, no forward selects it and no budget counts it. An instance that is copied, imported or restored beside its
    original gets it together with the original's labels. Remove it to put the instance into service.

overruled:
  part: annotation
  setBy: internal
  on: any kind
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The fields in which Muster has [overruled a manifest](../explanation/declarations.md), as JSON. Only the API server
    writes it. Remove it to let the next apply set the manifest's values.

overwritten:
  part: label
  setBy: internal
  on: Snapshot
  guard: transfers
  copy: drop
  restore: drop
  meaning: >-
    It keeps a disk that a Transfer has overwritten, and is not transferred.

paused-for-network:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: `muster adopt` stopped it to take over its bridge, and starts it afterwards.

prune:
  part: annotation
  setBy: user
  on: any kind
  guard: keeper
  copy: drop
  restore: keep
  meaning: >-
    `always` or `never`: whether the object is deleted when it is removed from its Git repository. Any other value means
    `never`. With `always`, it still stays while another object relies on it.

rename-to:
  part: annotation
  setBy: user
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The member's new name. Set by `muster cluster rename`.

repair-request:
  part: annotation
  setBy: user
  on: PlacementGroup
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    A time. It asks for the repair of a violation that had begun by then. `muster cluster balance --repair` sets it.

replica-cluster:
  part: annotation
  setBy: user
  on: Namespace
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The ClusterLink from which a standby namespace accepts replicas. LXD: `replica.cluster`.

replica-final:
  part: annotation
  setBy: internal
  on: Instance, StorageVolume
  guard: replica
  copy: drop
  restore: drop
  meaning: >-
    On a replica whose original was stopped by a demotion: since when the original's namespace has been a standby.

replica-heir:
  part: annotation
  setBy: user
  on: Namespace
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The ClusterLink of the one cluster that may take over the namespace in a [failover](../how-to/failover.md).

replica-mode:
  part: label
  setBy: user
  on: Namespace
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `leader` or `standby`: the namespace's role in [replication](../how-to/replication.md). A failover also sets it.
    LXD: `replica_mode`.

replica-of:
  part: annotation
  setBy: internal
  on: Instance, StorageVolume
  guard: replica
  copy: drop
  restore: drop
  meaning: >-
    On a replica or a copy from another cluster: the UID of its original.

replicated-at:
  part: annotation
  setBy: internal
  on: Instance, StorageVolume
  guard: replica
  copy: drop
  restore: drop
  meaning: >-
    The point in time that a replica holds.

replicator:
  part: label
  setBy: internal
  on: Transfer
  guard: creator
  copy: drop
  restore: drop
  meaning: >-
    The Replicator that created it.

restarted-at:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The last `spec.restartedAt` of its set that it has followed.

restore:
  part: annotation
  setBy: user
  on: any kind, on creation
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: create the object with the UID and status in the request. It requires the verb `restore` in the whole
    cluster, and is not stored. Set by `muster stray adopt`.

restored-by:
  part: annotation
  setBy: internal
  on: any kind that is restored
  guard: creator
  copy: drop
  restore: drop
  meaning: >-
    The BackupRestore or import that created it, and deletes it on failure.

restored-from:
  part: annotation
  setBy: internal
  on: Instance, Snapshot
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The name that the instance has in the backup that its disk came from. The image's templates for `create` are not
    written again.

retry-rollout:
  part: annotation
  setBy: user
  on: InstanceSet
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The `status.rollout.id` of a failed rollout to try again. Set by `muster rollout retry`.

rollout:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The ID of the in-place rollout that last changed it.

rollout-of:
  part: label
  setBy: internal
  on: Snapshot
  guard: cluster
  copy: drop
  restore: drop
  meaning: >-
    The InstanceSet that deletes the snapshot when its [rollout](../how-to/rollouts.md) ends.

same-template:
  part: annotation
  setBy: internal
  on: InstanceSet
  guard: writer
  copy: drop
  restore: keep
  meaning: >-
    `NEW=OLD` pairs of template hashes that differ only by a rename, which must not replace the replicas.

scaled-down:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: keep
  meaning: >-
    `true`: its InstanceSet has stopped it in a scale-down, and starts it again when it grows.

schedule-before-restore:
  part: annotation
  setBy: internal
  on: Replicator
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Its `spec.schedule` before the cluster was [restored](../how-to/back-up.md). Copy it back to resume replication.

scheduling-before-cordon:
  part: annotation
  setBy: internal
  on: Member
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Its `spec.scheduling` before `kubectl cordon`, which `kubectl uncordon` restores.

settings-restored-by:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The UID of the last Operation that restored its settings from a snapshot.

shares-images:
  part: annotation
  setBy: user
  on: Namespace
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: it has copies of the Images of `default`.

shares-profiles:
  part: annotation
  setBy: user
  on: Namespace
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: it has copies of the Profiles of `default`.

skip-trash:
  part: annotation
  setBy: user
  on: Namespace
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: the disks of its deleted instances and volumes are erased at once. Setting it takes the permission to purge its trash.

source:
  part: annotation
  setBy: internal
  on: Instance, Transfer
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `NAME/UID`: the object that had the name in `spec.renamedFrom`, or in `spec.of` of a move, when that request was
    written. A later object of that name is left alone.

standby:
  part: label
  setBy: internal
  on: Snapshot
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    The instance whose standby copy it serves.

standby-since:
  part: annotation
  setBy: internal
  on: Namespace, Instance, StorageVolume
  guard: replica
  copy: drop
  restore: drop
  meaning: >-
    Since when the namespace has been a standby. On a replica, that value when the replica was last written.

surge:
  part: annotation
  setBy: internal
  on: Instance
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: its InstanceSet created it for `maxSurge`, and deletes it after the rollout.

sync-request:
  part: annotation
  setBy: user
  on: GitRepository
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Each new value triggers an immediate fetch. The webhook also sets it.

taken-at:
  part: annotation
  setBy: lxd
  on: Snapshot
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    When the snapshot that this one copies was taken on another server. It becomes `status.takenAt`.

taken-for:
  part: annotation
  setBy: internal
  on: Snapshot
  guard: creator
  copy: drop
  restore: drop
  meaning: >-
    The ClusterLink whose cluster created the snapshot, and may delete it.

template-hash:
  part: label
  setBy: internal
  on: Instance
  guard: keeper
  copy: drop
  restore: drop
  meaning: >-
    The version of its InstanceSet's template that it has.

temporary:
  part: label
  setBy: internal
  on: Snapshot
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `true`: Muster took it for its own work and deletes it afterwards, so it counts against no quota. The API removes this label from
    a Snapshot that a user creates, or whose expiry a user changes.

transfer:
  part: label
  setBy: internal
  on: Snapshot
  guard: transfers
  copy: drop
  restore: drop
  meaning: >-
    The `status.run` of the Transfer that deletes the snapshot when it ends.

trash-group:
  part: annotation
  setBy: internal
  on: Operation
  guard: creator
  copy: drop
  restore: drop
  meaning: >-
    The `spec.group` of the TrashItem that the replaced disk becomes.

unaccepted:
  part: annotation
  setBy: internal
  on: Instance, Profile
  guard: administrator
  copy: drop
  restore: keep
  meaning: >-
    A tenant may have written its request for host access, so it gets no [automatic
    grant](lxd-api/index.md#automatic-grants). An administrator may remove it.
unreported:
  part: annotation
  setBy: internal
  on: Operation
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    `muster trash restore --overwrite` has not reported its success yet, so that repeating the command does not undo it.

unset:
  part: annotation
  setBy: user
  on: any kind
  guard: writer
  copy: drop
  restore: drop
  meaning: >-
    Up to 50 comma-separated fields, such as `spec.devices.eth0`, that the write removes, whoever has set them. It is not
    stored. An [export](../how-to/export-cluster.md#removed-defaults) removes defaults with it.
