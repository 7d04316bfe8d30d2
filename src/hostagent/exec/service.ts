import type { Clock } from '../../base/clock.ts';
import { HostError } from './host-error.ts';
import { identifyProcess, isAlive, sendSignal } from './process-identity.ts';
import { readText } from './read-text.ts';

/** A daemon that outlives musterd. */
export interface Service {
  readonly program: string;
  readonly pidFile: string;
  /** A unique prefix of one of its arguments, such as an option with a path. It guards against PID reuse. */
  readonly mark: string;
}

const stopMs = 5_000;
const stopCheckMs = 10;

/** Returns the service's PID and the rest of the marked argument, or undefined if the service is not running. */
export async function findService({
  pidFile,
  mark,
}: Service): Promise<{ readonly pid: number; readonly rest: string } | undefined> {
  const pid = Number(await readText(pidFile));
  if (!Number.isSafeInteger(pid) || pid <= 1) return undefined;
  const marked = (await readText(`/proc/${pid}/cmdline`)).split('\0').find((word) => word.startsWith(mark));
  return marked === undefined ? undefined : { pid, rest: marked.slice(mark.length) };
}

/**
 * Resolves when the process has exited and freed its sockets. SIGTERM is sent once, as some daemons skip cleanup
 * on a second.
 */
export async function stopService(service: Service, clock: Clock, signal: AbortSignal): Promise<void> {
  const found = await findService(service);
  const identity = found && (await identifyProcess(found.pid));
  if (identity === undefined) return;
  for (const name of ['SIGTERM', 'SIGKILL'] as const) {
    sendSignal(identity.pid, name);
    for (const untilMs = clock.monotonicMs() + stopMs; clock.monotonicMs() < untilMs;) {
      if (!(await isAlive(identity))) return;
      await clock.sleep(stopCheckMs, signal);
    }
  }
  throw new HostError('Busy', `stopping ${service.program} (process ${identity.pid}): it does not exit`);
}
