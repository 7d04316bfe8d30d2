import type { Instance } from '../generated/instance.ts';
import { forceStopAnnotations } from './force-stop.ts';
import { autostartAnnotation, exitAnnotation } from './should-run.ts';

/** Returns the merge patch that starts or stops an instance. As in LXD, a start also resumes a frozen instance. */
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
  const annotations = {
    ...(force && !running && forceStopAnnotations(status)),
    ...(status?.autostart && { [autostartAnnotation]: status.autostart.bootID }),
    ...(status?.exit && { [exitAnnotation]: status.exit.id }),
  };
  return Object.keys(annotations).length === 0 ? { spec } : { metadata: { annotations }, spec };
}
