import { isDeepStrictEqual } from 'node:util';
import type { Clock } from '../../../base/clock.ts';
import { FairQueue, type Worker } from '../../../base/fair-queue.ts';
import type { InstanceDriver } from '../driver.ts';
import { parseInstanceHostName } from '../../shared/instance-names.ts';
import { runProbe } from './run-probe.ts';

/** Runs readiness commands in the background, because one may hang and a reconcile holds a worker. */
export interface ReadyProbes {
  /** Returns the last exit code since this start, or undefined. Runs the command again unless the result is recent or final. */
  read(name: string, startedAtMs: number, question: ReadinessProbeRequest): number | undefined;
  forget(name: string): void;
}

export interface ReadinessProbeRequest {
  /** An instance has one probe per subject. */
  readonly subject: string;
  readonly command: readonly string[];
  /** Once the command exits with 0, it is not run again. */
  readonly isFinal?: true;
}

interface Probe {
  readonly name: string;
  readonly startedAtMs: number;
  readonly question: ReadinessProbeRequest;
  exitCode?: number;
  dueMs: number;
  /** Removes the probe from the queue. */
  leave?: () => void;
}

/** Stands in for the exit code of a command that hung or could not be run. */
const noAnswer = -1;
const pauseMs = 1_000;
// With spare workers, a namespace with many hung probes delays only its own.
const limits = { workers: 8, spareWorkers: 8 };

/** `wake` is called with an instance's name when the result of one of its probes changes. */
export function createReadyProbes(
  clock: Clock,
  driver: Pick<InstanceDriver, 'open'>,
  wake: (name: string) => void,
): ReadyProbes {
  const probes = new Map<string, Map<string, Probe>>();
  const queue = new FairQueue(limits);

  async function run(probe: Probe, worker: Worker): Promise<void> {
    using _worker = worker;
    const before = probe.exitCode;
    probe.exitCode = await runProbe(clock, driver, probe.name, probe.question).catch(() => noAnswer);
    const isSettled = probe.exitCode === 0 && probe.question.isFinal === true;
    probe.dueMs = isSettled ? Infinity : clock.monotonicMs() + pauseMs;
    if (probe.exitCode !== before) wake(probe.name);
  }

  return {
    read(name, startedAtMs, question) {
      const own = probes.get(name) ?? new Map<string, Probe>();
      const known = own.get(question.subject);
      const isSame = known?.startedAtMs === startedAtMs && isDeepStrictEqual(known.question, question);
      if (!isSame) known?.leave?.();
      const probe: Probe = isSame ? known : { name, startedAtMs, question, dueMs: -Infinity };
      probes.set(name, own.set(question.subject, probe));
      if (probe.dueMs <= clock.monotonicMs()) {
        probe.dueMs = Infinity;
        const namespace = parseInstanceHostName(name)?.namespace ?? '';
        probe.leave = queue.enqueue(namespace, (worker) => void run(probe, worker));
      }
      return probe.exitCode;
    },
    forget(name) {
      for (const probe of probes.get(name)?.values() ?? []) probe.leave?.();
      probes.delete(name);
    },
  };
}
