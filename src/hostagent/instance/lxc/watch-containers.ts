import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import type { ProcessWatch } from '../../exec/process-watch.ts';
import { listDeviceHelperProcesses } from './device-helpers.ts';
import type { LxcState } from './lxc-state.ts';
import type { LxcStateCache } from './lxc-state-cache.ts';

export interface WatchContainersDeps {
  readonly clock: Clock;
  readonly directory: string;
  readonly processes: ProcessWatch;
  readonly states: LxcStateCache;
}

// The pause before a restart, so that a proxy that exits right after its start is not restarted in a tight loop.
const proxyPauseMs = 1_000;

/** Calls back with a container's name when its init, its monitor or a proxy exits, or when it gets an address. */
export function watchContainers(
  { clock, directory, processes, states }: WatchContainersDeps,
  onChange: (name: string) => void,
  signal: AbortSignal,
): void {
  async function watch(name: string, { init, monitor, start, stopRequestedAtMs }: LxcState): Promise<void> {
    if (init === undefined) return;
    const report = (): void => {
      if (!signal.aborted) onChange(name);
    };
    // A container that is shutting down counts as stopped only after its monitor has cleaned up, so init's exit is ignored.
    const isEndExpected = stopRequestedAtMs !== undefined && monitor !== undefined;
    processes.watch(init.pid, { onEnd: isEndExpected ? () => undefined : report, onAddress: report });
    if (monitor !== undefined) processes.watch(monitor.pid, { onEnd: report });
    for (const { pid } of await listDeviceHelperProcesses(start?.attachments ?? {}, join(directory, name)))
      if (pid > 0) processes.watch(pid, { onEnd: () => void clock.after(proxyPauseMs, report) });
  }

  const unsubscribe = states.subscribe((name, state) => void watch(name, state));
  signal.addEventListener('abort', unsubscribe, { once: true });
  for (const [name, state] of states.list()) void watch(name, state);
}
