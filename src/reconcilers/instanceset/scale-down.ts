// A set whose root disks are not disposable stops the replicas that it no longer needs, and starts them again when it grows.
import type { InstanceSet } from '../../api/generated/instance-set.ts';
import type { Instance, InstanceSpec } from '../../api/generated/instance.ts';
import { scaledDownAnnotation } from '../../api/instance/set-marks.ts';
import { autostartAnnotation, exitAnnotation } from '../../api/instance/should-run.ts';
import { withAnnotations } from './replica-state.ts';

export function isScaledDown({ metadata }: Instance): boolean {
  return metadata.annotations?.[scaledDownAnnotation] !== undefined;
}

export function scaleDown(replica: Instance): Instance {
  return withRunning(withAnnotations(replica, { [scaledDownAnnotation]: 'true' }), false);
}

export function scaleUp({ spec }: InstanceSet, replica: Instance): Instance {
  return withRunning(
    withAnnotations(replica, { [scaledDownAnnotation]: undefined }),
    (spec.template.spec as InstanceSpec).running,
  );
}

/** Like a user's start or stop, it overrules `boot.autostart` and an exit. */
function withRunning(replica: Instance, running: boolean | undefined): Instance {
  const { autostart, exit } = replica.status ?? {};
  const marked = withAnnotations(replica, {
    [autostartAnnotation]: autostart?.bootID,
    [exitAnnotation]: exit?.id,
  });
  return { ...marked, spec: { ...replica.spec, running } };
}
