import { wantsRunning } from '../defaults.ts';
import type { Instance } from '../generated/instance.ts';

/**
 * An annotation that holds `status.autostart.bootID`, which makes `spec.running` decide again whether the instance runs. A
 * start or stop writes it, because `spec.running` may already have the desired value. Later boots ignore it, so it need not
 * be removed.
 */
export const autostartAnnotation = 'muster.dev/ignore-autostart';

/** Like `autostartAnnotation`, for an instance that `boot.restartPolicy` left stopped. Holds `status.exit.id`. */
export const exitAnnotation = 'muster.dev/ignore-exit';

type Known = Pick<Instance, 'metadata' | 'spec' | 'status'>;

/** Whether the instance should run: by its spec, unless `boot.autostart` or `boot.restartPolicy` decided otherwise, or it is ephemeral and has ended. */
export function shouldRun(instance: Known): boolean {
  const { spec, status } = instance;
  if (hasEphemeralInstanceEnded(instance) || hasExited(instance)) return false;
  const running = isAutostartOverridden(instance) ? undefined : status?.autostart?.running;
  return wantsRunning({ ...spec, running: running ?? spec.running });
}

/** Whether a start or stop has overruled `status.autostart`, which its member has yet to remove. */
export function isAutostartOverridden({ metadata, status }: Pick<Known, 'metadata' | 'status'>): boolean {
  return (
    status?.autostart !== undefined && metadata.annotations?.[autostartAnnotation] === status.autostart.bootID
  );
}

/** Whether an ephemeral instance has stopped, and is about to be deleted. */
export function hasEphemeralInstanceEnded({ spec, status }: Pick<Known, 'spec' | 'status'>): boolean {
  return spec.ephemeral === true && status?.ephemeral === 'Ended';
}

/** Whether the instance has exited, and `boot.restartPolicy` keeps it stopped. */
export function hasExited(instance: Pick<Known, 'metadata' | 'status'>): boolean {
  const exit = instance.status?.exit;
  return exit !== undefined && exit.released !== true && !isExitStatusOverridden(instance);
}

/** Whether a start or stop has overruled `status.exit`, which its member has yet to release. */
export function isExitStatusOverridden({ metadata, status }: Pick<Known, 'metadata' | 'status'>): boolean {
  const exit = status?.exit;
  return exit !== undefined && exit.released !== true && metadata.annotations?.[exitAnnotation] === exit.id;
}
