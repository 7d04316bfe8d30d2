import { isForceRemoved } from '../../api/healing/is-given-up.ts';
import { compromisedAnnotation, memberFinalizer } from '../../api/names.ts';
import type { CephDisk } from '../../api/generated/ceph-disk.ts';
import type { Member } from '../../api/generated/member.ts';
import type { Draft } from '../draft.ts';
import { addFinalizer, isDeleting, removeFinalizer } from '../finalizers.ts';
import { blocked, settled, type Outcome, type Step } from '../step.ts';
import { quorumOf } from './role-view.ts';

export interface MemberFinalizerDeps {
  /** Returns undefined until the database has responded. */
  readonly isInDatabase: (member: string) => boolean | undefined;
}

/** Keeps a deleted Member until it has left the database, so that nothing relies on a vote that is gone. */
export const memberFinalizerStep: Step<Member, MemberFinalizerDeps> = {
  run({ metadata }, { isInDatabase }) {
    if (!isDeleting(metadata)) addFinalizer(metadata, memberFinalizer);
    else if (isInDatabase(metadata.name) === false) removeFinalizer(metadata, memberFinalizer);
    return settled;
  },
};

export interface RemovalFacts {
  /** `namespace/name` of the instances that are placed on the member. */
  readonly instancesOn: (member: string) => readonly string[];
  /** `namespace/name` of the images that no other member has. */
  readonly imagesOnlyOn: (member: string) => readonly string[];
  readonly volumesOnlyOn: (member: string) => readonly string[];
  readonly trashOnlyOn: (member: string) => readonly string[];
  /** Returns the member's CephDisks, and its monitor until that is replaced. */
  readonly cephPartsOn: (member: string) => readonly string[];
  readonly countMembers: () => number;
  /** Counts the other voters. `online` counts only those that are certainly online. */
  readonly countOtherVoters: (member: string) => { readonly all: number; readonly online: number };
}

export interface RemovalDeps extends RemovalFacts {
  /** Revokes the tokens with which its host could rejoin. */
  readonly revokeJoinTokens: (member: string, signal: AbortSignal) => Promise<void>;
  readonly removeFromDatabase: (member: string, manner: RemovalOptions, signal: AbortSignal) => Promise<void>;
  readonly cephDisksOn: (member: string) => readonly CephDisk[];
  /** Returns why the other members cannot hold its Ceph data. */
  readonly findCephLack: (member: string) => string | undefined;
  /** A CephDisk's own finalizer keeps it until its data has moved. */
  readonly deleteCephDisks: (member: string, signal: AbortSignal) => Promise<void>;
  /** Deletes the disposable trash items in its local pools. Returns false while it may still erase their disks. */
  readonly emptyTrash: (member: string, signal: AbortSignal) => Promise<boolean>;
  /** Deletes the instance with the key `namespace/name`. Succeeds if it is already gone. */
  readonly deleteInstance: (key: string, signal: AbortSignal) => Promise<void>;
}

export interface RemovalOptions {
  /** Whether the removal is forced, which abandons the data that only this member has. */
  readonly isForced: boolean;
  /** Whether the member is marked as compromised: an attacker may have its disk. */
  readonly isCompromised: boolean;
}

const namedAtMost = 5;
// Votes are polled, because the voters and their online state can change without any change to this Member.
const votesRecheckMs = 1_000;
// Well below the API's concurrency limit for members and controllers, which would reject the same requests in every pass.
const deletedAtOnce = 50;

/**
 * Removes a deleted Member from the cluster. Data that only this member has blocks the removal, unless an operator has forced
 * it. Its instances are then deleted, not placed again: they would come back empty, and the host may still run them.
 */
export const memberRemovalStep: Step<Draft<Member>, RemovalDeps> = {
  condition: 'Removed',
  async run(draft, deps, signal) {
    const { metadata, status } = draft;
    // The state no longer shows whether the member is online, but the `Online` condition still does.
    status.state = 'Leaving';
    if (metadata.deletionTimestamp !== undefined) status.since = metadata.deletionTimestamp;
    const outcome = await letGo(draft, deps, signal);
    status.message = outcome.message;
    return outcome;
  },
};

async function letGo({ metadata }: Member, deps: RemovalDeps, signal: AbortSignal): Promise<Outcome> {
  const { name, annotations } = metadata;
  const isCompromised = annotations?.[compromisedAnnotation] === 'true';
  const isForced = isForceRemoved(metadata);
  // Checked first, so that a refused removal has deleted nothing.
  const refusal =
    findQuorumRemovalBlocker(name, deps) ?? (isForced ? undefined : findDrainObstacle(name, deps));
  if (refusal !== undefined) return refusal;
  if (isForced) await deleteAll(deps.instancesOn(name), deps, signal);
  else await deps.deleteCephDisks(name, signal);
  const [draining] = isForced ? [] : listObstacles(name, deps);
  if (draining !== undefined) return draining;
  if (!isForced && !(await deps.emptyTrash(name, signal)))
    return {
      kind: 'waiting',
      reason: 'Leaving',
      message: 'it is erasing the disks in its trash',
      recheckMs: votesRecheckMs,
    };
  await deps.revokeJoinTokens(name, signal);
  await deps.removeFromDatabase(name, { isForced, isCompromised }, signal);
  return { kind: 'settled', status: 'False', reason: 'Leaving', message: 'it is leaving the cluster' };
}

/** Returns why the member cannot be removed now even with force, or undefined. */
export function findQuorumRemovalBlocker(name: string, deps: RemovalFacts): Outcome | undefined {
  if (deps.countMembers() === 1) return blocked('LastMember', 'it is the only member of the cluster');
  const voters = deps.countOtherVoters(name);
  const needed = quorumOf(voters.all);
  if (voters.online >= needed) return undefined;
  const message = `it will leave when the others have a quorum without it: votes online ${voters.online}, needed ${needed}`;
  return { kind: 'waiting', reason: 'VoteNeeded', message, recheckMs: votesRecheckMs };
}

/**
 * Returns why the member's Ceph disks must not be drained yet. Draining cannot be undone, so all other data must have
 * left the member first.
 */
export function findDrainObstacle(name: string, deps: RemovalDeps): Outcome | undefined {
  const [obstacle] = listObstacles(name, { ...deps, cephPartsOn: () => [] });
  const lack = deps.findCephLack(name);
  return obstacle ?? (lack === undefined ? undefined : blocked('HasCeph', lack));
}

/** Returns an obstacle for each kind of data that only this member has. */
export function listObstacles(name: string, deps: RemovalFacts): readonly Outcome[] {
  const all = [
    ['HasInstances', 'it will leave when its instances are gone:', deps.instancesOn(name)],
    ['HasVolumes', 'it will leave when its volumes are gone:', deps.volumesOnlyOn(name)],
    ['HasCeph', 'it will leave when Ceph no longer needs', deps.cephPartsOn(name)],
    ['HasImages', 'no other member has the images', deps.imagesOnlyOn(name)],
    ['HasTrash', 'it will leave when its trash items have expired or are purged:', deps.trashOnlyOn(name)],
  ] as const;
  return all.flatMap(([reason, text, keys]) =>
    keys.length === 0 ? [] : [blocked(reason, `${text} ${list(keys)}`)],
  );
}

async function deleteAll(
  instances: readonly string[],
  { deleteInstance }: Pick<RemovalDeps, 'deleteInstance'>,
  signal: AbortSignal,
): Promise<void> {
  for (let next = 0; next < instances.length; next += deletedAtOnce) {
    const some = instances.slice(next, next + deletedAtOnce);
    await Promise.all(some.map((key) => deleteInstance(key, signal)));
  }
}

function list(names: readonly string[]): string {
  const more = names.length > namedAtMost ? ` and ${names.length - namedAtMost} more` : '';
  return names.slice(0, namedAtMost).join(', ') + more;
}
