import type { Clock } from '../../base/clock.ts';
import { HostError } from './host-error.ts';
import { identifyProcess, isAlive, sendSignal } from './process-identity.ts';
import { ProcessWatch } from './process-watch.ts';
import { readText } from './read-text.ts';

/** A daemon that outlives musterd. */
export interface Service {
  readonly program: string;
  readonly pidFile: string;
  /** A unique prefix of one of its arguments, such as an option with a path. It guards against PID reuse. */
  readonly mark: string;
  /** How long it may take to stop before it is killed. */
  readonly stopMs?: number;
}

const usualStopMs = 5_000;
const stopCheckMs = 10;
const watchers = new Set<(service: Service, pid: number) => void>();
/** The process that was last asked to stop, by PID file. */
const stopped = new Map<string, number>();

/** Returns the service's PID and the rest of the marked argument, or undefined if the service is not running. */
export async function findService(
  service: Service,
): Promise<{ readonly pid: number; readonly rest: string } | undefined> {
  const { pidFile, mark } = service;
  const pid = Number(await readText(pidFile));
  if (!Number.isSafeInteger(pid) || pid <= 1) return undefined;
  const marked = (await readText(`/proc/${pid}/cmdline`)).split('\0').find((word) => word.startsWith(mark));
  if (marked === undefined) return undefined;
  for (const watcher of watchers) watcher(service, pid);
  return { pid, rest: marked.slice(mark.length) };
}

/** Calls back when a service below the directory exits without `stopService`. A service is watched once it has been found. */
export function watchServices(
  clock: Clock,
  directory: string,
  onExit: (service: Service) => void,
  signal: AbortSignal,
): void {
  const processes = new ProcessWatch(clock);
  const watched = new Set<number>();
  const watcher = (service: Service, pid: number): void => {
    if (!service.pidFile.startsWith(`${directory}/`) || watched.has(pid)) return;
    watched.add(pid);
    processes.watch(pid, {
      onEnd() {
        watched.delete(pid);
        if (!signal.aborted && stopped.get(service.pidFile) !== pid) onExit(service);
      },
    });
  };
  watchers.add(watcher);
  signal.addEventListener('abort', () => watchers.delete(watcher), { once: true });
}

/** Keeps an exit that is requested in another way than by `stopService` from being reported. */
export async function expectExit(service: Service): Promise<void> {
  const found = await findService(service);
  if (found !== undefined) stopped.set(service.pidFile, found.pid);
}

/**
 * Resolves when the process has exited and freed its sockets. SIGTERM is sent once, as some daemons skip cleanup
 * on a second.
 */
export async function stopService(service: Service, clock: Clock, signal: AbortSignal): Promise<void> {
  const found = await findService(service);
  const identity = found && (await identifyProcess(found.pid));
  if (identity === undefined) return;
  stopped.set(service.pidFile, identity.pid);
  for (const name of ['SIGTERM', 'SIGKILL'] as const) {
    const stopMs = name === 'SIGTERM' ? (service.stopMs ?? usualStopMs) : usualStopMs;
    sendSignal(identity.pid, name);
    for (const untilMs = clock.monotonicMs() + stopMs; clock.monotonicMs() < untilMs;) {
      if (!(await isAlive(identity))) return;
      await clock.sleep(stopCheckMs, signal);
    }
  }
  throw new HostError('Busy', `stopping ${service.program} (process ${identity.pid}): it does not exit`);
}
