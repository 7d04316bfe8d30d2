/** Keeps an Instance until its member has removed everything that belongs to it. */
export const instanceFinalizer = 'muster.dev/instance';
/** Keeps a Snapshot until its member has removed it. */
export const snapshotFinalizer = 'muster.dev/snapshot';
/** Keeps a Snapshot with `spec.withVolumes` until the Snapshots of its volumes are deleted. */
export const volumeSnapshotsFinalizer = 'muster.dev/volume-snapshots';
/** Keeps a StorageVolume until its member has removed it. */
export const volumeFinalizer = 'muster.dev/volume';
/** Keeps a Transfer until its holds are released. */
export const transferFinalizer = 'muster.dev/transfer';
/** On an Operation, until it has been cancelled and cleaned up. */
export const operationFinalizer = 'muster.dev/operation';
/** Keeps a Member until it has been removed from the database cluster. */
export const memberFinalizer = 'muster.dev/member';
/** Keeps a deleted BackupRestore until it has withdrawn the disks that it offered. */
export const restoreFinalizer = 'muster.dev/backup-restore';
/** Keeps an object while another one refers to it or a member still holds a part of it. */
export const inUseFinalizer = 'muster.dev/in-use';

/** An annotation set to `true` on a deleted Member: removes it even though data that only it has is lost. */
export const forceRemovalAnnotation = 'muster.dev/force-removal';
/**
 * An annotation set to `true` on a deleted Member: an attacker may have its disk, so all credentials on that disk must
 * be revoked.
 */
export const compromisedAnnotation = 'muster.dev/compromised';
/**
 * An annotation on an offline Member: a user has confirmed that its host is powered off. The value is the time when it
 * went offline.
 */
export const fencedAnnotation = 'muster.dev/fenced';
/** An annotation on a Member: its requested new name. The member performs the rename itself. */
export const renameAnnotation = 'muster.dev/rename-to';
/** An annotation on a cordoned Member: its `spec.scheduling` before the cordon. */
export const cordonAnnotation = 'muster.dev/scheduling-before-cordon';
/** In a ResourceQuota: the total size of the namespace's image files. */
export const imageBytesResource = 'muster.dev/image-bytes';

/** An annotation on a Member: new instances are placed although it has not reported its strays since the last recovery. */
export const assumeNoStraysAnnotation = 'muster.dev/assume-no-strays';

/** An annotation on a Member: comma-separated ids of strays on its host that are to be removed with their disks. */
export const discardStraysAnnotation = 'muster.dev/discard-strays';
/** An annotation set to `true` on an object being created: it was lost, and is restored with its previous uid and status. */
export const restoreAnnotation = 'muster.dev/restore';
/** Lists the fields that a write removes. It is not stored. */
export const unsetAnnotation = 'muster.dev/unset';
/** An annotation on a limit, a Namespace or the Cluster: the contact for users who hit a limit. */
export const contactAnnotation = 'muster.dev/contact';

/** An annotation on an object that Muster applied: the manifest file that it comes from. */
export const manifestAnnotation = 'muster.dev/manifest';
/** The annotation with the digest of the manifest that was last applied to an initial (`seed`) object. */
export const seedManifestDigestAnnotation = 'muster.dev/manifest-sha256';
/** An annotation with the values as a client of LXD's API wrote them, where the spec spells them differently. */
export const lxdSpellingsAnnotation = 'muster.dev/lxd-spellings';
/** Names the tool that manages an object. Muster's value is `managedByMuster`. */
export const managedByLabel = 'app.kubernetes.io/managed-by';
export const managedByMuster = 'muster';

/** The namespace of users' objects that specify none. */
export const defaultNamespace = 'default';
/** The namespace of Muster's own objects: join tokens, manifest inventories and leases. */
export const systemNamespace = 'muster-system';

/** The one Cluster object. */
export const clusterName = 'cluster';
/** The one Restriction of a namespace. */
export const restrictionName = 'default';
/** The ClusterGroup of members that name none. */
export const defaultClusterGroup = 'default';
/** The Profile of instances that name none. */
export const defaultProfile = 'default';

/** The names that Muster's components use as the `reportingComponent` of Events. */
export const controllerComponent = 'muster-controller';
export const agentComponent = 'muster-agent';
/** The component that reports Events for manifests, and also for GitRepositories and backups. */
export const manifestsComponent = 'muster-manifests';

/** The field manager of the writes with which a rename updates references. */
export const renameManager = 'muster-rename';
/** The field manager of a Transfer's writes, in its own and in a linked cluster. */
export const transferManager = 'muster-transfer';

export function isOwnComponent(name: unknown): boolean {
  return name === controllerComponent || name === agentComponent || name === manifestsComponent;
}

/** The TLS server name with which members request the certificate from the cluster's own CA. */
export const memberServerName = 'member.muster.internal';

/** Groups of client certificates. */
export const membersGroup = 'system:members';
/** The group of controllers, and of other member components that act for the whole cluster. */
export const controllersGroup = 'system:controllers';
/**
 * A header of a controller's request, with the URI-encoded name of the user for whom it acts. The audit log attributes
 * the request to that user. The header neither grants nor limits permissions. Like all impersonation headers, it is not
 * forwarded to another member.
 */
export const requesterHeader = 'impersonate-requester';
export const mastersGroup = 'system:masters';

/** Returns the name of the ConfigMap in which `muster host create` records a host. */
export function nameHostRecord(host: string): { readonly namespace: string; readonly name: string } {
  return { namespace: systemNamespace, name: `host-${host}` };
}

/** The objects that `muster cloud` creates. */
export const cloudObjectNames = {
  localPool: 'local-disk',
  remotePool: 'remote',
  filePool: 'remote-fs',
  uplink: 'uplink',
  network: 'default',
} as const;

/** The first name in the certificate that LXD's clients pin, which they then send as the TLS server name. */
export const lxdServerName = 'lxd.muster.internal';

/** An annotation on an Image, with the data that LXD stores about an image or an alias and for which an Image has no field. */
export const lxdImageMetadataAnnotation = 'muster.dev/lxd-image';
/** The field manager of the writes through LXD's API. */
export const lxdManager = 'lxd-api';
