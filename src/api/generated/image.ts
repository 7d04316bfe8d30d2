// generated from crds/image.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';
import type { BackupRestoreStatusByteProgress } from './backup-restore.ts';

/**
 * A root file system or disk from which instances are created. It is identified by the SHA-256 of its file, and replicated to as many members as the Cluster's imagesMinimalReplica requires. The sub-resource content is the file itself.
 */
export interface Image {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ImageSpec;
  status?: ImageStatus | undefined;
}
/**
 * The desired image.
 */
export interface ImageSpec {
  source: ImageSource;
  /**
   * The required digest of the file, as "sha256:" and 64 hex digits. Any other file is refused, and the file is read even if a member already has this content. If omitted, any file is accepted, and status.digest reports its digest. LXD: fingerprint.
   */
  digest?: string | undefined;
  /**
   * The instance type that it is for: container or virtual-machine. Default container.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * Downloads newer versions from the remote, checking as often as the Cluster's imagesAutoUpdateHours specifies. Instances keep their disks, unless they have rebuildOnImageUpdate. Default false. LXD: auto_update.
   */
  autoUpdate?: boolean | undefined;
  /**
   * Any string, such as the time. Each change immediately checks the remote for a newer version, or publishes the snapshot in spec.source again. LXD: lxc image refresh, lxc publish --reuse.
   */
  refresh?: string | undefined;
  /**
   * Deletes the image when no instance has used it for the Cluster's imagesCacheExpiryDays. Default false; "muster launch" sets it on the images that it downloads. LXD: cached.
   */
  cached?: boolean | undefined;
  /**
   * After this time, the image is deleted as soon as no instance refers to it, and no volume or snapshot waits for it. Default never. One that a manifest creates after this time stays, and is downloaded only if something needs it.
   */
  expiresAt?: string | undefined;
  /**
   * A free-form description.
   */
  description?: string | undefined;
}
/**
 * Where the image is first imported from: a file on a member, a url, an alias on a remote, or a snapshot. Afterwards members fetch it from each other.
 */
export interface ImageSource {
  /**
   * The name of a file in "import/NAMESPACE" in that member's data directory, where NAMESPACE is the image's namespace: a unified image tarball with metadata.yaml and rootfs/. It must contain no slashes, and must not be a link. The file may be deleted once the Imported condition is True.
   */
  file?: string | undefined;
  /**
   * The name of the Member that has the file. If omitted, the cluster chooses one (status.importer), and the file is uploaded to the sub-resource content.
   */
  member?: string | undefined;
  /**
   * The URL of a unified image tarball. Its host must be on the public Internet, unless the URL is below that of an ImageRemote. http:// also requires the digest.
   */
  url?: string | undefined;
  /**
   * The name of an ImageRemote, such as images or ubuntu.
   */
  remote?: string | undefined;
  /**
   * The image's alias on the remote, such as debian/13 or 24.04. It selects the newest version at the time of the download, or the one with spec.digest, for the architecture of the member that downloads it; debian/13/arm64 selects another architecture. A fingerprint, or a unique prefix of one, selects one version. In a registry, write NAME, NAME:TAG or NAME@sha256:DIGEST.
   */
  alias?: string | undefined;
  /**
   * The name of a Snapshot in the same namespace to create the image from. The snapshot may be deleted once the Imported condition is True.
   */
  snapshot?: string | undefined;
  /**
   * How the snapshot's files are compressed. The member needs that program. Default: gzip at its fastest level. LXD: lxc publish --compression.
   */
  compression?: ('bzip2' | 'gzip' | 'none' | 'xz' | 'zstd') | undefined;
}
/**
 * What the members and the controllers report.
 */
export interface ImageStatus {
  /**
   * The metadata.generation that this status describes; -1 until the object is first reconciled. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The effective type, container or virtual-machine, also if the spec omits it.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * The SHA-256 of the file, as "sha256:" and 64 hex digits. Only an update changes it.
   */
  digest?: string | undefined;
  /**
   * For a split image, the size of the first file, which contains the metadata. The digest and the content cover both files, concatenated.
   */
  metadataBytes?: number | undefined;
  /**
   * Internal. The member that imports it from its url, remote or snapshot. Set by the controller.
   */
  importer?: string | undefined;
  /**
   * Size of the file, in bytes.
   */
  sizeBytes?: number | undefined;
  /**
   * The architecture that it runs on, from its metadata, such as x86_64.
   */
  architecture?: string | undefined;
  /**
   * When the image was built, from its metadata.
   */
  createdAt?: string | undefined;
  /**
   * The properties in its metadata, such as os, release and description, and the requirements of its product on the remote, such as requirements.nesting.
   */
  properties?:
    | {
        [k: string]: string;
      }
    | undefined;
  /**
   * The files that its templates write into each instance.
   */
  templates?: string[] | undefined;
  /**
   * When the remote was last checked for a newer version. The UpToDate condition has the result.
   */
  checkedAt?: string | undefined;
  /**
   * Whether the last update has failed for a cause that a retry would not remove.
   */
  updateRejected?: boolean | undefined;
  /**
   * The value of spec.refresh at that time.
   */
  refreshed?: string | undefined;
  /**
   * Internal. The names of the members that the controller chose to keep a copy.
   */
  wantedMembers?: string[] | undefined;
  /**
   * The copy on each member. Each entry is written by that member.
   */
  members?: ImageStatusMember[] | undefined;
  /**
   * Imported is reported by the member that imports the image. Replicated is True when every chosen member has a copy, and Ready when at least one has. InUse is True while instances use the image. Expired: a manifest created it after spec.expiresAt, so it is not downloaded.
   */
  conditions?: Condition[] | undefined;
}
/**
 * One member's copy.
 */
export interface ImageStatusMember {
  /**
   * The name of the Member.
   */
  name: string;
  /**
   * Ready: complete and verified. Fetching: being copied from another member. Failed: the copy failed, and will be retried.
   */
  state: 'Ready' | 'Fetching' | 'Failed';
  /**
   * The progress, or what went wrong.
   */
  message?: string | undefined;
  byteProgress?: ImageStatusMemberByteProgress | undefined;
}
export type ImageStatusMemberByteProgress = BackupRestoreStatusByteProgress;
