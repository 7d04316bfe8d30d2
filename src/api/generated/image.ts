// generated from crds/image.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A root file system that instances are made from, known by the SHA-256 of its file and kept on as many members as Cluster's imagesMinimalReplica says. The sub-resource content is the file itself.
 */
export interface Image {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: ImageSpec;
  status?: ImageStatus | undefined;
}
/**
 * The image that you want.
 */
export interface ImageSpec {
  source: ImageSource;
  /**
   * What the file must be, as "sha256:" and 64 hex digits. Any other file is refused, and the file is read even if a member has this content already. Left out, whatever the file is is taken, and status.digest says what it was. LXD: fingerprint.
   */
  digest?: string | undefined;
  /**
   * What can be made of it, container or virtual-machine. Default container.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * Whether a newer version is fetched when its remote has one, as often as Cluster's imagesAutoUpdateHours says. Instances keep their disks, unless they have rebuildOnImageUpdate. Default false. LXD: auto_update.
   */
  autoUpdate?: boolean | undefined;
  /**
   * Any text, such as the time: whenever it changes, the remote is asked for a newer version at once, or the snapshot in spec.source is published again. LXD: lxc image refresh, lxc publish --reuse.
   */
  refresh?: string | undefined;
  /**
   * Whether it is deleted when no instance has referred to it for Cluster's imagesCacheExpiryDays. Default false; "muster launch" sets it on what it fetches. LXD: cached.
   */
  cached?: boolean | undefined;
  /**
   * From this time on it is deleted, as soon as no instance refers to it. Default never.
   */
  expiresAt?: string | undefined;
  /**
   * A note for people.
   */
  description?: string | undefined;
}
/**
 * Where the image comes from the first time: a file and the member that has it, a url, an alias of a remote, or a snapshot. Afterwards members fetch it from one another.
 */
export interface ImageSource {
  /**
   * The name of a file in the folder "import/NAMESPACE" of that member's data directory, where NAMESPACE is the image's own: a unified image tarball with metadata.yaml and rootfs/. No slashes, and no links. The file may go once the condition Imported is True.
   */
  file?: string | undefined;
  /**
   * The name of the Member that has the file. Without one the cluster chooses, as status.importer says, and the file is sent to the sub-resource content.
   */
  member?: string | undefined;
  /**
   * The address of a unified image tarball. Its host has to be one of the public Internet, unless the url lies below that of an ImageRemote. With http:// the digest has to be said as well.
   */
  url?: string | undefined;
  /**
   * The name of an ImageRemote, such as images or ubuntu.
   */
  remote?: string | undefined;
  /**
   * What the image is called there, such as debian/13 or 24.04: the newest version of it when it is fetched, or the one that has spec.digest. It is the one for the architecture of the member that fetches it; debian/13/arm64 says another. A fingerprint, or a unique prefix of one, names one version. In a registry it is NAME, NAME:TAG or NAME@sha256:DIGEST.
   */
  alias?: string | undefined;
  /**
   * The name of a Snapshot of the same namespace, whose disk it gets. The snapshot may go once the condition Imported is True.
   */
  snapshot?: string | undefined;
}
/**
 * What the members and the controllers report.
 */
export interface ImageStatus {
  /**
   * The metadata.generation that this was worked out for; -1 until it was looked at for the first time. Older than the object's means that the status is not about what the spec says now.
   */
  observedGeneration?: number | undefined;
  /**
   * What can be made of it, container or virtual-machine; also where the spec leaves it out.
   */
  type?: ('container' | 'virtual-machine') | undefined;
  /**
   * The SHA-256 of the file, as "sha256:" and 64 hex digits. Only an update changes it.
   */
  digest?: string | undefined;
  /**
   * Of an image that is two files, the size of the first one, which holds its metadata. The digest and the content are those of both, one after the other.
   */
  metadataBytes?: number | undefined;
  /**
   * The member that gets it from its url, remote or snapshot. Set by the controller.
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
   * When its author made it, from its metadata.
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
   * When its remote was last asked for a newer version. The condition UpToDate has the result.
   */
  checkedAt?: string | undefined;
  /**
   * What spec.refresh said at that time.
   */
  refreshed?: string | undefined;
  /**
   * The names of the members that the controller chose to keep a copy.
   */
  wantedMembers?: string[] | undefined;
  /**
   * The copy on each member. Each entry is written by that member.
   */
  members?: ImageStatusMember[] | undefined;
  /**
   * Imported is that of the member that gets it from its source; Replicated is True when every wanted member has its copy; Ready when at least one has; InUse while instances are made from it. Each condition has one owner and says in its message what is missing and what would help.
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
   * Ready: complete and checked. Fetching: being copied from another member. Failed: it could not be had; tried again.
   */
  state: 'Ready' | 'Fetching' | 'Failed';
  /**
   * How far it is, or what went wrong, in one sentence.
   */
  message?: string | undefined;
}
