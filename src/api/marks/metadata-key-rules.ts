/**
 * Who may write a label or an annotation. Administrators and controllers may write all of them.
 *
 * - `cluster`: no other user. A controller takes the marked object for its own.
 * - `transfers`: the same, but also the identities of Transfers and of linked clusters.
 * - `creator`: the creator of the object, so that a saved manifest can be applied. It cannot be added or changed later.
 * - `replica`: as `creator`, but the identities of Transfers and of linked clusters keep it current.
 * - `deleter`: on an existing object, a user who may delete it, because the mark can get it deleted.
 * - `keeper`: as `deleter`, and removing the mark can get the object deleted too.
 * - `administrator`: any user may add it, but no other user may change or remove it.
 * - `writer`: any user who may write the object.
 */
export type MetadataKeyWriteGuard =
  'administrator' | 'cluster' | 'creator' | 'deleter' | 'keeper' | 'replica' | 'transfers' | 'writer';

/** What `marks.yaml` declares of a label or an annotation. One that ties an object to a manager or to a past request is dropped. */
export interface MetadataKeyRules {
  readonly guard: MetadataKeyWriteGuard;
  /** In a Transfer, an export or a renamed snapshot. `shared` keeps it only in a namespace's copy of a shared object. */
  readonly copy: 'drop' | 'keep' | 'shared';
  /** In a restore from a backup or the trash. `sameName` keeps it unless the object gets another name. */
  readonly restore: 'drop' | 'keep' | 'sameName';
}
