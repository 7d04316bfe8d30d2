import { wantsRunning } from '../defaults.ts';
import type { Instance } from '../generated/instance.ts';

/**
 * Holds `status.autostart.bootID`, and so hands the decision back to `spec.running`. A start or stop writes it, because
 * `spec.running` may have the wanted value already. It means nothing for later boots, so nobody has to remove it.
 */
export const autostartAnnotation = 'muster.dev/ignore-autostart';

type Known = Pick<Instance, 'metadata' | 'spec' | 'status'>;

/** Whether the instance should run: by its spec, unless `boot.autostart` decided otherwise, or it is ephemeral and has ended. */
export function shouldRun(instance: Known): boolean {
  const { spec, status } = instance;
  if (hasEnded(instance)) return false;
  const running = isAutostartIgnored(instance) ? undefined : status?.autostart?.running;
  return wantsRunning({ ...spec, running: running ?? spec.running });
}

/** Whether a start or stop has overruled `status.autostart`, which its member has yet to remove. */
export function isAutostartIgnored({ metadata, status }: Pick<Known, 'metadata' | 'status'>): boolean {
  return (
    status?.autostart !== undefined && metadata.annotations?.[autostartAnnotation] === status.autostart.bootID
  );
}

/** Whether an ephemeral instance has stopped, and is about to be deleted. */
export function hasEnded({ spec, status }: Pick<Known, 'spec' | 'status'>): boolean {
  return spec.ephemeral === true && status?.ephemeral === 'Ended';
}
