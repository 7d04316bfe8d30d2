import type { Instance, InstanceBoot, InstanceStatusExit } from '../../../api/generated/instance.ts';
import { shouldRun } from '../../../api/instance/should-run.ts';

export interface ExitFacts {
  readonly policy: InstanceBoot['restartPolicy'];
  /** The last exit, if the instance is stopped without a stop request. */
  readonly seen: Pick<InstanceStatusExit, 'code' | 'id'> | undefined;
  readonly isRunning: boolean;
  /** `boot.autostart` starts the instance now. */
  readonly isAutostarted: boolean;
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
