import { musterGroup } from '../meta.ts';

/**
 * Who may write a label or an annotation. Administrators and controllers may write all of them.
 *
 * - `cluster`: no other user. A controller takes the marked object for its own.
 * - `transfers`: the same, but also the identities of Transfers and of linked clusters.
 * - `creator`: the creator of the object, so that a saved manifest can be applied. It cannot be added or changed later.
 * - `replica`: as `creator`, but the identities of Transfers and of linked clusters keep it current.
 * - `deleter`: on an existing object, a user who may delete it, because the mark can get it deleted.
 * - `keeper`: as `deleter`, and removing the mark can get the object deleted too.
 * - `writer`: any user who may write the object.
 */
export type MarkGuard = 'cluster' | 'creator' | 'deleter' | 'keeper' | 'replica' | 'transfers' | 'writer';

const names: Readonly<Record<MarkGuard, readonly string[]>> = {
  cluster: ['drill', 'rollout-of'],
  transfers: ['overwritten', 'transfer'],
  creator: ['created-by-operation', 'former-spec', 'replicator', 'restored-by', 'taken-for'],
  replica: ['replica-final', 'replica-of', 'replicated-at', 'standby-since'],
  deleter: ['adopted-from', 'adoption', 'host-claim', 'instance-set', 'old-id', 'old-name'],
  keeper: ['prune', 'template-hash'],
  writer: [
    // These marks are checked by another admission rule, or are never stored.
    ...['backup', 'hwaddrs', 'replica-heir', 'restore', 'standby'],
    ...['copy-of', 'shares-images', 'shares-profiles'],
    ...['changed-field-count', 'changed-fields', 'deleted-with', 'dry-run'],
    // These marks have an effect only on cluster-scoped objects, or in the namespace muster-system.
    ...['acme-directory', 'aggregate-to', 'assume-no-strays', 'compromised', 'definition-hash'],
    ...['discard-strays', 'feature-level', 'fenced', 'force-removal', 'inherit-backups', 'join-token'],
    ...['lxd-pending', 'maas-machine', 'made-host', 'manifest-directory', 'rename-to', 'replica-cluster'],
    ...['replica-mode', 'scheduling-before-cordon', 'deleted-by', 'settings-restored-by'],
    // These marks cannot get an object pruned: a sync prunes only what its inventory in muster-system lists.
    ...['git-repository', 'manifest', 'manifest-sha256'],
    // These marks have no more effect than a change of the same object's spec.
    ...['carried', 'cloud-init-id', 'compose-network', 'exported', 'force-stop', 'ignore-autostart'],
    ...['ignore-exit', 'lxd-client', 'paused-for-network', 'restarted-at', 'restored-from', 'retry-rollout'],
    ...['awaits-grant', 'rollout', 'surge', 'sync-request', 'taken-at', 'unaccepted'],
    // These marks are only displayed.
    ...['contact', 'description', 'lxd-image', 'lxd-spellings', 'schedule-before-restore'],
  ],
};

/** Every label and annotation of Muster. A test fails if the reference lists one that is missing here. */
export const markGuards: ReadonlyMap<string, MarkGuard> = new Map(
  Object.entries(names).flatMap(
    ([guard, all]) => all.map((name) => [`${musterGroup}/${name}`, guard as MarkGuard] as const), // a key of `names`
  ),
);
