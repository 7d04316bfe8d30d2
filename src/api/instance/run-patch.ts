import type { Instance } from '../generated/instance.ts';
import { forceStopAnnotations } from './force-stop.ts';

/** The merge patch that starts or stops an instance. As LXD's start, it also lets go on what is paused. */
export function buildRunPatch(
  { spec: { frozen, statefulStop = false }, status }: Instance,
  running: boolean,
  { force = false, stateful = false }: { readonly force?: boolean; readonly stateful?: boolean } = {},
): object {
  const spec = {
    running,
    ...(running && frozen === true ? { frozen: null } : {}),
    ...((running && !force) || stateful === statefulStop ? {} : { statefulStop: stateful || null }),
  };
  return force && !running ? { metadata: { annotations: forceStopAnnotations(status) }, spec } : { spec };
}
