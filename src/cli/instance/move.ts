import type { Instance } from '../../api/generated/instance.ts';
import { instances, members } from '../../api/generated/resources.ts';
import { buildCancelPatch, isHandedOver } from '../../api/placement/move.ts';
import { readMoveBlocker, isAtTarget, describeMoveProgress } from '../../api/placement/move-target.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { noteWorkContinuesOnInterrupt } from '../shared/interrupt-note.ts';
import {
  buildMemberAndPoolChanges,
  type MemberAndPoolFlags,
} from './shared/build-member-and-pool-changes.ts';
import { getInstance } from './shared/instance-access.ts';
import { classifyProgress } from '../../api/instance/instance-progress.ts';
import { watchUntil } from '../../runtime/watch-until.ts';
import { listIfAllowed } from './shared/require-existing.ts';
import { waitForInstance } from './shared/wait-for-instance.ts';
import { openProgressLine } from '../shared/progress-line.ts';
import { hasLinkPrefix, transferInstance, transferToNamespace, type TransferFlags } from './transfer.ts';
import { UsageError } from '../../base/usage-error.ts';
import { renameInstance } from './rename.ts';
import { moveToPool } from './move-to-pool.ts';

interface MoveFlags
  extends MemberAndPoolFlags, Pick<TransferFlags, 'instanceOnly' | 'live' | 'targetProject' | 'wait'> {
  readonly cancel?: boolean;
}

/** Writes the member or group into the instance's spec, and the cluster moves it. As in LXD, a second name means a rename. */
export async function moveInstance(
  connection: ClusterConnection,
  name: string,
  newName: string | undefined,
  flags: MoveFlags,
): Promise<void> {
  const { target, storage, cancel, targetProject = connection.namespace } = flags;
  if (targetProject !== connection.namespace) {
    if (cancel === true) throw new UsageError('to cancel a move to another namespace, delete its Transfer');
    return transferToNamespace(connection, 'Move', [name, newName ?? name], { ...flags, targetProject });
  }
  if (hasLinkPrefix(name, newName) && cancel !== true)
    return transferInstance(connection, 'Move', [name, newName ?? ''], flags);
  checkFlags(newName, flags);
  if (newName !== undefined) return renameUnlessMember(connection, name, newName, flags);
  const instance = await getInstance(connection, name);
  if (storage !== undefined && (target === undefined || isSettledAt(instance, target)))
    return moveToPool(connection, instance, storage, flags);
  return target === undefined
    ? cancelMove(connection, instance)
    : moveToMember(connection, instance, target, flags);
}

async function moveToMember(
  connection: ClusterConnection,
  instance: Instance,
  target: string,
  flags: MoveFlags,
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const { name } = instance.metadata;
  if (isSettledAt(instance, target))
    throw new UsageError(
      target.startsWith('@')
        ? `${name} is already placed in ${target}; name a member to move it`
        : `${name} is already on member ${target}`,
    );
  const { placement, ...rest } = await buildMemberAndPoolChanges(connection, instance, flags);
  // Clear `placement.member`, because it would take precedence over a group.
  const spec = { ...rest, moveToPool: null, placement: { member: null, ...placement } };
  await clusterApi.mergePatch(instances, { namespace, name }, { spec }, {}, signal);
  if (flags.wait === false) return;
  const member = await waitForHandOver(connection, instance, target);
  await waitForInstance(connection, instance, { evaluate: classifyProgress, done: 'has moved' });
  console.error(`${name} is on member ${member}`);
}

/** Rejects a member's name: the user has forgotten `--target`, and a rename would change the instance's addresses. */
async function renameUnlessMember(
  connection: ClusterConnection,
  name: string,
  newName: string,
  flags: MoveFlags,
): Promise<void> {
  // A tenant may not list members, and knows only those that host its instances.
  const known =
    (await listIfAllowed(connection, members, ''))?.map(({ metadata }) => metadata.name) ??
    (await listIfAllowed(connection, instances, connection.namespace))?.map(({ status }) => status?.member);
  if (known?.includes(newName) === true)
    throw new UsageError(
      `${newName} is a member name: to move the instance there, run "muster move ${name} --target ${newName}"; to rename it, run "muster rename ${name} ${newName}"`,
    );
  await renameInstance(connection, name, newName, flags);
}

function checkFlags(newName: string | undefined, flags: MoveFlags): void {
  const { target, storage, cancel } = flags;
  if (flags.instanceOnly === true || flags.live === true)
    throw new UsageError(
      'within a cluster, snapshots always move with the instance, and migration.stateful decides whether it moves live',
    );
  if ([newName, target ?? storage, cancel].filter((given) => given !== undefined).length !== 1) {
    throw new UsageError(
      'specify one of: --target MEMBER or @GROUP (optionally with --storage POOL), --storage POOL, --target-project NAMESPACE, --cancel, or a new name',
    );
  }
}

/** Returns the spec's placement in the syntax of `--target`. */
function readDesiredTarget({ spec }: Instance): string | undefined {
  const { member, clusterGroup } = spec.placement ?? {};
  return member ?? (clusterGroup && `@${clusterGroup}`);
}

/**
 * Whether the instance is on the target and would stay there. False if its spec or the end of an evacuation would move it
 * elsewhere, so that targeting its current member pins it there.
 */
function isSettledAt(instance: Instance, target: string): boolean {
  const { move, evacuation } = instance.status ?? {};
  if (!isAtTarget(instance, target) || move !== undefined) return false;
  return target.startsWith('@') || (instance.spec.placement?.member ?? evacuation?.from ?? target) === target;
}

async function cancelMove(connection: ClusterConnection, instance: Instance): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const {
    metadata: { name },
    status: { member, move } = {},
  } = instance;
  if (isHandedOver(move))
    throw new UsageError(
      `${name} has already been handed over; "muster move ${name} --target ${move?.from ?? ''}" moves it back`,
    );
  const desired = readDesiredTarget(instance);
  if (desired === undefined || isAtTarget(instance, desired))
    throw new UsageError(`${name} is not being moved`);
  await clusterApi.mergePatch(instances, { namespace, name }, buildCancelPatch(instance), {}, signal);
  await waitForInstance(connection, instance, { evaluate: classifyProgress, done: 'stays' });
  console.error(`${name} stays on member ${member ?? ''}, which spec.placement.member now names`);
}

/** Has no timeout, because the members themselves abort a move that makes no progress. */
async function waitForHandOver(
  connection: ClusterConnection,
  { metadata: { name, uid } }: Instance,
  target: string,
): Promise<string> {
  using _ = noteWorkContinuesOnInterrupt(
    `the move of ${name}`,
    `muster move ${name} --cancel -n ${connection.namespace}`,
  );
  using line = openProgressLine();
  return await watchUntil(connection, instances, { namespace: connection.namespace, name }, (instance) => {
    if (instance === undefined || instance.metadata.uid !== uid)
      throw new Error(`${name} was deleted or renamed during its move`);
    const { member = '' } = instance.status ?? {};
    if (readDesiredTarget(instance) !== target) throw new Error(`the move of ${name} was cancelled`);
    if (isAtTarget(instance, target)) return member;
    const blocker = readMoveBlocker(instance);
    if (blocker !== undefined)
      throw new Error(
        `${name}: ${blocker}; it moves once that is fixed, or cancel with "muster move ${name} --cancel"`,
      );
    const progress = describeMoveProgress(instance);
    if (progress !== undefined) line.show(`${name}: ${progress}`, instance.status?.move?.byteProgress);
    return undefined;
  });
}
