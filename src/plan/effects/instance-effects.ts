import { wantsFrozen } from '../../api/defaults.ts';
import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import type { Network } from '../../api/generated/network.ts';
import { deviceId } from '../../api/instance/device-names.ts';
import type { Effect } from '../../api/plan.ts';
import { keyOf } from '../../api/resource.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import type { RuntimeSpec } from '../../hostagent/instance/driver.ts';
import { buildSpec, shouldBeRunning, withLifecycle } from '../../hostagent/instance/plan-with-restarts.ts';
import { describePendingChanges, findChanges } from '../../hostagent/instance/spec/spec-changes.ts';
import { decideLifecycle } from '../../hostagent/instance/start/decide-lifecycle.ts';
import { describeChangedFields } from '../describe-change.ts';
import { compareDiskRequests } from './disk-effects.ts';
import { findHostProblem, findNicProblem, type HostInstanceView } from './host-instance-view.ts';
import { findNicOutage, type NicOutage } from './nic-outages.ts';

/** Also true for an instance that is about to start, because it will run by the time of the apply. */
export function isRunning(instance: Instance): boolean {
  return instance.status?.member !== undefined && shouldBeRunning({ stored: instance });
}

export function buildRestartEffect(reason: string): Effect {
  return { type: 'Restart', message: `restarted for ${reason}` };
}

/** Returns what the host agent would do when its view changes from `before` to `after`. */
export function forecastInstanceChange(before: HostInstanceView, after: HostInstanceView): readonly Effect[] {
  const staysUp = before.isWantedUp && after.isWantedUp;
  const erasure = compareDiskRequests(before, after);
  const poolMove = findPoolMove(before, after);
  const reason = erasure?.type === 'Erase' ? 'the new root disk' : poolMove && 'the move';
  return [
    findSettingChange(before, after),
    ...listRunChanges(before, after),
    erasure ?? findNewEphemeral(before, after),
    poolMove,
    staysUp
      ? reason === undefined
        ? findPendingRestart(before, after)
        : buildRestartEffect(reason)
      : undefined,
    findNicProblem(after, before) ??
      (findHostProblem(before) === undefined ? findHostProblem(after) : undefined),
  ].filter((effect) => effect !== undefined);
}

/** Its next stop may be a crash, and skips the trash. */
function findNewEphemeral(
  before: HostInstanceView,
  { instance, isWantedUp }: HostInstanceView,
): Effect | undefined {
  if (before.isWantedUp && !isWantedUp) return undefined; // the stop says so
  const isNew = instance.spec.ephemeral === true && before.instance.spec.ephemeral !== true;
  return isNew && instance.status?.imageDigest !== undefined
    ? { type: 'Erase', message: 'it becomes ephemeral, so its next stop deletes it with its root disk' }
    : undefined;
}

/** Returns the connectivity that the instance loses if it keeps running. */
export function listNicOutages(before: HostInstanceView, after: HostInstanceView): readonly NicOutage[] {
  const { status = {} } = before.instance;
  const isDown = ['Error', 'Pending', 'Stopped'].includes(status.state ?? 'Pending');
  if (isDown || !before.isWantedUp || !after.isWantedUp) return [];
  const { plugged = [], unplugged = [] } = compareSpecs(before, after) ?? {};
  return [...before.nics].flatMap(([device, had]) => {
    const isThis = ({ id }: { readonly id: string }): boolean => id === had.resolved?.spec.id;
    const isReplugged = unplugged.some(isThis) && plugged.some(isThis);
    return findNicOutage({ device, before: had, after: after.nics.get(device), isReplugged, status }) ?? [];
  });
}

function findSettingChange(before: HostInstanceView, after: HostInstanceView): Effect | undefined {
  const change = describeChangedFields(readSettings(before, after), readSettings(after, before));
  const { uid = '' } = before.instance.metadata;
  const unplugged =
    before.isWantedUp && after.isWantedUp ? compareSpecs(before, after)?.unplugged : undefined;
  const names = [...before.expanded.devices.keys()].filter((name) =>
    unplugged?.some(({ id }) => id === deviceId(uid, name)),
  );
  if (change === undefined || names.length === 0) return change;
  return { ...change, message: `${change.message}; detaches ${names.join(', ')} from the running instance` };
}

/** Returns the instance's spec with the profiles applied, and the settings of the networks that it is on in both views. */
function readSettings(view: HostInstanceView, other: HostInstanceView): object {
  const listNetworks = ({ parts }: HostInstanceView): readonly Network[] =>
    (parts?.devices ?? []).flatMap((device) => (device.type === 'nic' ? device.network : []));
  const common = new Set(listNetworks(other).map(keyOf));
  const irrelevant = { description: undefined, config: undefined, grants: undefined };
  const networks = listNetworks(view)
    .filter((network) => common.has(keyOf(network)))
    .map(({ metadata, spec }) => [metadata.name, { ...spec, ...irrelevant }] as const);
  const { instance, expanded } = view;
  return {
    spec: { ...instance.spec, ...expanded, devices: Object.fromEntries(expanded.devices) },
    network: Object.fromEntries(networks),
  };
}

function listRunChanges(before: HostInstanceView, after: HostInstanceView): readonly Effect[] {
  if (!after.isWantedUp) {
    if (!before.isWantedUp) return [];
    const stop: Effect = { type: 'Stop', message: 'stopped' };
    const message = 'it is ephemeral, so the stop deletes it with its root disk';
    return endsAtStop(after) ? [stop, { type: 'Erase', message }] : [stop];
  }
  if (!before.isWantedUp) return [{ type: 'Start', message: 'started' }];
  const wasFrozen = wantsFrozen(before.instance.spec);
  const isFrozen = wantsFrozen(after.instance.spec);
  if (wasFrozen === isFrozen) return [];
  return [isFrozen ? { type: 'Stop', message: 'frozen' } : { type: 'Start', message: 'resumed' }];
}

/** Whether a stop ends an ephemeral instance. Simulates the agent seeing it run with the new spec, and then stopped. */
function endsAtStop({ instance, expanded: settings }: HostInstanceView): boolean {
  const facts = {
    settings,
    bootId: instance.status?.hostBoot?.id ?? '',
    isOnHold: instance.spec.hold !== undefined,
  };
  const lifecycle = decideLifecycle(instance, { ...facts, state: 'Running' });
  const stopping = withLifecycle({ stored: instance, lifecycle });
  return decideLifecycle(stopping, { ...facts, state: 'Stopped' }).ephemeral === 'Ended';
}

function findPoolMove(before: HostInstanceView, after: HostInstanceView): Effect | undefined {
  const { spec, status } = after.instance;
  const named = before.parts?.pool.metadata.name;
  const pool = after.parts?.pool;
  if (pool === undefined || spec.moveToPool !== pool.metadata.name) return undefined;
  if (status?.sharedPool !== undefined || isSharedDriver(pool.spec.driver)) return undefined;
  const to = spec.moveToPool;
  // The status does not name the disk's pool. It only reports whether that is the one in the spec.
  const isElsewhere = findCondition(status, 'Prepared')?.reason === 'MoveNeeded';
  if (!isElsewhere && named === to) return undefined;
  const from = isElsewhere ? undefined : named;
  const message = `the root disk moves ${from === undefined ? '' : `from pool ${from} `}to pool ${to}`;
  return { type: 'Move', ...(from !== undefined && { from }), to, message };
}

function findPendingRestart(before: HostInstanceView, after: HostInstanceView): Effect | undefined {
  const changes = compareSpecs(before, after);
  const pending = changes && describePendingChanges(changes);
  return (
    pending && {
      type: pending.reason === 'RestartNeeded' ? 'NeedsRestart' : 'Change',
      message: pending.message,
    }
  );
}

function compareSpecs(
  before: HostInstanceView,
  after: HostInstanceView,
): ReturnType<typeof findChanges> | undefined {
  const build = ({ instance, parts }: HostInstanceView): RuntimeSpec | undefined =>
    parts && buildSpec({ stored: instance, hostName: '', rootfs: '', parts });
  const runsWith = build(before);
  const wanted = build(after);
  return runsWith && wanted && findChanges(runsWith, wanted);
}
