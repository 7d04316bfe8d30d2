import type {
  Instance,
  InstanceStatus,
  InstanceBoot,
  InstanceStatusExit,
} from '../../../api/generated/instance.ts';
import { pausedAnnotation } from '../../../api/instance/adoption.ts';
import type { ExpandedInstance } from '../../../api/instance/expand-instance.ts';
import { isAutostartOverridden, shouldRun } from '../../../api/instance/should-run.ts';
import { mustStayStopped } from '../../../api/placement/evacuation.ts';

/** The status fields for `boot.autostart`, `boot.restartPolicy` and `ephemeral`. An undefined field is removed. */
export type LifecycleStatus = Pick<InstanceStatus, 'autostart' | 'ephemeral' | 'exit' | 'hostBoot'>;

export interface LifecycleFacts {
  readonly settings: Pick<ExpandedInstance, 'boot' | 'security'>;
  /** See `readHostBoot`. */
  readonly bootId: string;
  /** `Exited` means that the instance has stopped without a stop request since the host booted. */
  readonly state: 'Changing' | 'Exited' | 'Running' | 'Stopped';
  /** Present if the state is `Exited`. */
  readonly exit?: ExitFacts['seen'];
  /** A transfer or a standby namespace keeps the instance stopped. */
  readonly isOnHold: boolean;
}

export interface ExitFacts {
  readonly policy: InstanceBoot['restartPolicy'];
  /** The last exit, if the instance is stopped without a stop request. */
  readonly seen: Pick<InstanceStatusExit, 'code' | 'id'> | undefined;
  readonly isRunning: boolean;
  /** `boot.autostart` starts the instance now. */
  readonly isAutostarted: boolean;
}

/** Idempotent: deciding again after the result is applied gives the same result, so a lost status write is harmless. */
export function decideLifecycle(instance: Instance, facts: LifecycleFacts): LifecycleStatus {
  const { spec, status: { epoch = 0, heldForShutdown, hostBoot } = {} } = instance;
  const { bootId, settings } = facts;
  // As in LXD, a reboot of the host does not trigger `boot.autostart` or end an ephemeral instance while an evacuation or a
  // hold keeps the instance stopped.
  const isKeptStopped = facts.isOnHold || mustStayStopped(instance);
  const hasRebooted = hostBoot?.epoch === epoch && hostBoot.id !== bootId && !isKeptStopped;
  // The boot is forgotten during a shutdown of the cluster, because the hold may be released before the host is back.
  const isTracked =
    (settings.boot.autostart !== undefined || spec.ephemeral === true) && heldForShutdown !== true;
  const ephemeral = decideEphemeral(instance, facts, { hasRebooted, isKeptStopped });
  return {
    hostBoot: isTracked ? { id: bootId, epoch } : undefined,
    autostart: decideAutostart(instance, facts, hasRebooted),
    ephemeral,
    // The last exit of an ephemeral instance is its result.
    exit:
      ephemeral === 'Ended'
        ? (facts.exit ?? instance.status?.exit)
        : decideExit(instance, {
            policy: settings.boot.restartPolicy,
            seen: facts.exit,
            isRunning: facts.state === 'Running',
            isAutostarted: hasRebooted && settings.boot.autostart === true,
          }),
  };
}

function decideAutostart(
  instance: Instance,
  { bootId, settings: { boot, security }, state }: LifecycleFacts,
  hasRebooted: boolean,
): LifecycleStatus['autostart'] {
  const running = boot.autostart;
  const isPossible = running === true ? security.protectedFromStart !== true : state !== 'Running';
  const earlier = isAutostartOverridden(instance) ? undefined : instance.status?.autostart;
  const decided = hasRebooted && running !== undefined && isPossible ? { running, bootID: bootId } : earlier;
  return decided?.running === (instance.spec.running ?? true) ? undefined : decided;
}

function decideEphemeral(
  instance: Instance,
  { settings, state }: LifecycleFacts,
  { hasRebooted, isKeptStopped }: { readonly hasRebooted: boolean; readonly isKeptStopped: boolean },
): LifecycleStatus['ephemeral'] {
  const before = instance.status?.ephemeral;
  if (instance.spec.ephemeral !== true || settings.security.protectedFromDeletion === true) return undefined;
  if (before === 'Ended' || state === 'Changing') return before;
  if (state === 'Running') return 'Started';
  if (isKeptStopped || isSuspended(instance)) return undefined;
  const isWanted = shouldRun(instance);
  const hasEnded = isWanted && state === 'Exited';
  return hasEnded || (before === 'Started' && (hasRebooted || !isWanted)) ? 'Ended' : before;
}

/** Whether the instance was stopped in order to be resumed later. */
function isSuspended({ metadata, spec }: Instance): boolean {
  return (
    (spec.running === false && spec.statefulStop === true) ||
    metadata.annotations?.[pausedAnnotation] !== undefined
  );
}

/**
 * Returns `status.exit`. An exit that no longer keeps the instance stopped is marked `released`. It stays until the next run,
 * because the driver reports it until then.
 */
export function decideExit(instance: Instance, facts: ExitFacts): InstanceStatusExit | undefined {
  const { policy, seen } = facts;
  const before = instance.status?.exit;
  const exit = seen === undefined || seen.id === before?.id ? before : seen;
  const isFinal = policy === 'Never' || (policy === 'OnFailure' && exit?.code === 0);
  if (exit === undefined || !isFinal || facts.isRunning) return undefined;
  return facts.isAutostarted || isOverruled(instance, exit) ? { ...exit, released: true } : exit;
}

/**
 * Whether the exit no longer decides that the instance is stopped: a user has started it, or it would be stopped even
 * without the exit. `spec.hold` does not count as such a stop.
 */
function isOverruled({ metadata, spec, status }: Instance, exit: InstanceStatusExit): boolean {
  const unheld = { metadata, spec: { ...spec, hold: undefined } };
  return (
    shouldRun({ ...unheld, status: { ...status, exit } }) ||
    !shouldRun({ ...unheld, status: { ...status, exit: undefined } })
  );
}
