import { findCondition } from '../../api/conditions.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import {
  evaluateFreezeProgress,
  evaluateStartStopProgress,
  findSpecRejection,
  type Progress,
} from '../../api/instance/instance-progress.ts';
import { buildRunPatch } from '../../api/instance/run-patch.ts';
import { hasExited, shouldRun } from '../../api/instance/should-run.ts';
import { describeError } from '../../base/describe-error.ts';
import { toLxdStatus } from '../../lxd/views/instance-view.ts';
import { waitFor } from '../../runtime/wait-for.ts';
import type { Body } from '../body.ts';
import type { Call } from '../call.ts';
import { getObject, listObjects } from '../objects.ts';
import { LxdError, notSupported, type Reply } from '../reply.ts';
import {
  createOperation,
  endOperation,
  followInstance,
  followOperation,
  startInstanceOperation,
} from './follow.ts';
import { revokeAutomaticGrant } from './grants.ts';
import { getInstance } from './read-related-objects.ts';

interface StateChange {
  readonly action: keyof typeof actions;
  readonly force: boolean;
  readonly stateful: boolean;
  readonly timeoutMs: number | undefined;
}

/** `from` lists the statuses in which the action applies. Clients match the text of `refusal`. */
const actions = {
  start: {
    description: 'Starting instance',
    from: ['Error', 'Frozen', 'Stopped'],
    refusal: 'The instance is already running',
  },
  stop: {
    description: 'Stopping instance',
    from: ['Error', 'Frozen', 'Running', 'Starting', 'Stopping'],
    refusal: 'The instance is already stopped',
  },
  restart: {
    description: 'Restarting instance',
    from: ['Frozen', 'Running'],
    refusal: 'The instance is already stopped',
  },
  freeze: { description: 'Freezing instance', from: ['Running'], refusal: "The instance isn't running" },
  unfreeze: { description: 'Unfreezing instance', from: ['Frozen'], refusal: "The container isn't running" },
} as const;
const changesAtOnce = 16;

export async function changeState(call: Call): Promise<Reply> {
  const [instance, body] = await Promise.all([getInstance(call), call.readBody()]);
  const change = readChange(body);
  const { description } = actions[change.action];
  return startInstanceOperation(call, instance, description, (lasting) =>
    applyStateChange(lasting, instance, change),
  );
}

/** `PUT /instances`, for `lxc stop --all`. */
export async function changeAllStates(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const change = readChange(body.object('state'));
  body.finish();
  const waiting = (await listObjects(call, instances)).filter((one) => isConcerned(one, change)).values();
  const failures: string[] = [];
  async function lane(lasting: Call): Promise<void> {
    for (const one of waiting)
      await applyStateChange(lasting, one, change).catch((error: unknown) =>
        failures.push(` - Instance: ${one.metadata.name}: ${describeError(error)}`),
      );
  }
  return call.startOperation({
    description: actions[change.action].description,
    async run(lasting) {
      await Promise.all(Array.from({ length: changesAtOnce }, () => lane(lasting)));
      if (failures.length > 0)
        throw new Error(['The following instances failed to update state:', ...failures].join('\n'));
    },
  });
}

function readChange(body: Body): StateChange {
  const action = body.text('action') ?? '';
  const timeout = body.integer('timeout') ?? -1;
  if (!Object.hasOwn(actions, action)) throw new LxdError(400, `Unknown action: "${action}"`);
  const force = body.flag('force') ?? false;
  const stateful = body.flag('stateful') ?? false;
  body.finish();
  if (stateful && action === 'restart') throw notSupported('A stateful restart');
  const timeoutMs = timeout > 0 && !force ? Math.min(timeout, 86_400) * 1_000 : undefined;
  // An explicit timeout of 0 kills, as in LXD.
  return { action: action as StateChange['action'], force: force || timeout === 0, stateful, timeoutMs };
}

function isConcerned(instance: Instance, { action }: StateChange): boolean {
  const { status } = toLxdStatus(instance);
  // An instance that keeps failing to start shows as stopped, but a stop must still end its retries.
  return (
    (actions[action].from as readonly string[]).includes(status) || (action === 'stop' && shouldRun(instance))
  );
}

async function applyStateChange(call: Call, instance: Instance, change: StateChange): Promise<void> {
  const { action } = change;
  if (!isConcerned(instance, change)) throw new Error(describeRefusal(instance, action));
  if (action === 'restart') return restart(call, instance, change);
  if (action === 'freeze') return freeze(call, instance);
  return action === 'stop' ? stop(call, instance, change) : startInstance(call, instance);
}

function describeRefusal(instance: Instance, action: StateChange['action']): string {
  const { status } = toLxdStatus(instance);
  if (action === 'freeze' && status === 'Frozen') return 'The container is already frozen';
  return action === 'unfreeze' && status === 'Running'
    ? 'The container is already running'
    : actions[action].refusal;
}

/** The Operation also waits for addresses, which may never come. LXD does not, so the Operation is then cancelled. */
async function restart(call: Call, instance: Instance, { force, timeoutMs }: StateChange): Promise<void> {
  const operation = await createOperation(call, instance, { action: 'Restart', force });
  await followOperation(call, operation, timeoutMs, ({ status }) => status?.applied === true);
  const ended = await getObject(call, instances, instance.metadata.name);
  await followInstance(call, ended, (current) => evaluateStart(current, instance));
  await endOperation(call, operation);
}

async function freeze(call: Call, instance: Instance): Promise<void> {
  await followInstance(call, await patch(call, instance, { spec: { frozen: true } }), evaluateFreezeProgress);
}

async function stop(call: Call, instance: Instance, change: StateChange): Promise<void> {
  const changed = await patch(call, instance, buildRunPatch(instance, false, change));
  const stopped = await followInstance(call, changed, evaluateStop, change.timeoutMs);
  if (stopped?.spec.ephemeral === true)
    await waitFor(call, instances, stopped, () => 'deleting the ephemeral instance');
  if (instance.spec.ephemeral === true) await revokeAutomaticGrant(call, instance);
}

/** A failed instance that does not run counts as stopped. Otherwise `lxc delete --force`, which stops it first, could not delete it. */
function evaluateStop(current: Instance): Progress {
  const running = findCondition(current.status, 'Running');
  const isDown = running?.status === 'False' && running.observedGeneration === current.metadata.generation;
  return isDown && current.status?.state === 'Error'
    ? { kind: 'done' }
    : evaluateStartStopProgress(current, false);
}

/** Reverts `spec.running` if the start fails, because in LXD such an instance stays stopped. */
export async function startInstance(call: Call, instance: Instance): Promise<void> {
  const changed = await patch(call, instance, buildRunPatch(instance, true));
  try {
    await followInstance(call, changed, (current) => evaluateStart(current, instance));
  } catch (error) {
    if (!shouldRun(instance) && !call.signal.aborted)
      await patch(call, instance, { spec: { running: false } });
    throw error;
  }
}

/** Unlike `muster start`, this does not wait for an address: LXD's clients do that themselves. */
function evaluateStart(current: Instance, before: Instance): Progress {
  const running = findCondition(current.status, 'Running');
  const isCurrent = running?.observedGeneration === current.metadata.generation;
  if (isCurrent && running?.status === 'True' && running.reason === 'Running') return { kind: 'done' };
  if (hasExited(current) && current.status?.exit?.id !== before.status?.exit?.id) return { kind: 'done' };
  const problem = findSpecRejection(current);
  if (problem !== undefined) throw new Error(problem);
  const progress = evaluateStartStopProgress(current, true);
  // After an exit, a start changes only an annotation, so the status still looks current.
  return progress.kind === 'done'
    ? { kind: 'waiting', isStalled: false, isMemberOffline: false, message: 'starting' }
    : progress;
}

function patch({ clusterApi, signal }: Call, { metadata }: Instance, change: object): Promise<Instance> {
  return clusterApi.mergePatch(instances, metadata, change, { fieldManager: 'lxd-api' }, signal);
}
