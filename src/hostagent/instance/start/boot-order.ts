import { bootSettings } from '../../../api/defaults.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Profile } from '../../../api/generated/profile.ts';
import { expandInstance } from '../../../api/instance/expand-instance.ts';
import { formatKey } from '../../../api/resource.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Informer } from '../../../runtime/informer.ts';
import { uidOf } from '../../shared/agent-tools.ts';
import { shouldRun } from '../../../api/instance/should-run.ts';
import { mapConfined } from '../../../base/confine-error.ts';

interface BootInformers {
  readonly instances: Informer<Instance>;
  readonly profiles: Informer<Profile>;
}

/** The start order of instances after the agent starts, as after a host boot, and after an evacuation has kept them stopped. */
export interface BootOrder {
  /** Returns how long the instance must still wait for others, or 0 if it may start. */
  waitMs(uid: string): number;
  /** Records that the instance is running or cannot start, so that others stop waiting for it. */
  note(uid: string, hasStarted: boolean): void;
  /** Records that the instance is held stopped, and will be released together with others. */
  expect(entry: BootEntry): void;
}

export interface BootEntry {
  readonly uid: string;
  readonly namespace: string;
  /** Higher priorities start first. */
  readonly priority: number;
  readonly delayMs: number;
}

const recheckMs = 500;
// An instance whose start is not even attempted within this time stops blocking the others.
const timeoutMs = 60_000;

/** Each namespace has its own order, because tenants choose priorities and delays, and must not delay other tenants. */
export function createBootOrder(clock: Pick<Clock, 'monotonicMs'>, entries: readonly BootEntry[]): BootOrder {
  const byNamespace = Map.groupBy(entries, ({ namespace }) => namespace);
  const orders = new Map([...byNamespace].map(([namespace, own]) => [namespace, orderNamespace(clock, own)]));
  const namespaces = new Map(entries.map(({ uid, namespace }) => [uid, namespace]));
  const orderOf = (uid: string) => orders.get(namespaces.get(uid) ?? '');
  return {
    waitMs: (uid) => orderOf(uid)?.waitMs(uid) ?? 0,
    note(uid, hasStarted) {
      orderOf(uid)?.note(uid, hasStarted);
      namespaces.delete(uid);
    },
    expect(entry) {
      const order = orders.get(entry.namespace) ?? orderNamespace(clock, []);
      orders.set(entry.namespace, order);
      namespaces.set(entry.uid, entry.namespace);
      order.expect(entry);
    },
  };
}

function orderNamespace(clock: Pick<Clock, 'monotonicMs'>, entries: readonly BootEntry[]): BootOrder {
  const waiting = new Map(entries.map((entry) => [entry.uid, entry]));
  /** The times until which instances with a lower priority must wait. */
  const pauses: { readonly priority: number; readonly untilMs: number }[] = [];
  const last = { progressMs: clock.monotonicMs(), isPaused: false };
  return {
    expect(entry) {
      waiting.set(entry.uid, entry);
      last.isPaused = true;
    },
    waitMs(uid) {
      const own = waiting.get(uid);
      const nowMs = clock.monotonicMs();
      if (own === undefined) return 0;
      // `timeoutMs` counts from the first release.
      if (last.isPaused)
        Object.assign(last, { progressMs: Math.max(last.progressMs, nowMs), isPaused: false });
      const isBefore = ({ priority }: { readonly priority: number }): boolean => priority > own.priority;
      const pauseMs = Math.max(0, ...pauses.filter(isBefore).map(({ untilMs }) => untilMs - nowMs));
      const isPatient = nowMs - last.progressMs < timeoutMs;
      return isPatient && [...waiting.values()].some(isBefore) ? Math.max(recheckMs, pauseMs) : pauseMs;
    },
    note(uid, hasStarted) {
      const entry = waiting.get(uid);
      if (entry === undefined) return;
      const { priority, delayMs } = entry;
      waiting.delete(uid);
      const untilMs = clock.monotonicMs() + (hasStarted ? delayMs : 0);
      pauses.push({ priority, untilMs });
      last.progressMs = Math.max(last.progressMs, untilMs);
    },
  };
}

export function listBootEntries({ instances, profiles }: BootInformers): readonly BootEntry[] {
  return mapConfined(instances.list(), (instance) => findBootEntry(instance, profiles) ?? []).flat();
}

/** Returns undefined for an instance that should not run, or lacks a profile. */
export function findBootEntry(
  instance: Instance,
  profiles: Pick<Informer<Profile>, 'get'>,
): BootEntry | undefined {
  const { namespace = 'default' } = instance.metadata;
  const expansion = expandInstance(instance, (name) => profiles.get(formatKey({ namespace, name })));
  if (expansion.kind !== 'expanded') return undefined;
  if (!shouldRun(instance) && expansion.instance.boot.autostart !== true) return undefined;
  const { priority, delaySeconds } = bootSettings(expansion.instance.boot);
  return { uid: uidOf(instance), namespace, priority, delayMs: delaySeconds * 1_000 };
}
