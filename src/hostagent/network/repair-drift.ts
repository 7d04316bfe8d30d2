import { type WorkQueue, createWorkQueue } from '../../runtime/work-queue.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { CommandRunner } from '../exec/command.ts';
import { portTable } from './port-rules.ts';
import { type DriftListener, type DriftOwner, enforcedHostStateOf } from '../drift/enforced-host-state.ts';
import { enforcedNftTablesOf } from '../drift/enforced-nft-tables.ts';
import type { WantedTable } from '../drift/table-listing.ts';
import { watchKernel } from '../drift/watch-kernel.ts';

export interface DriftDeps
  extends Pick<AgentTools, 'clock' | 'logger' | 'random'>, Pick<DriftListener, 'onMissing' | 'onRepaired'> {
  readonly commands: CommandRunner;
  readonly onFailed: (owner: DriftOwner, what: readonly string[]) => void;
  readonly onTables: (outcome: 'failed' | 'repaired', tables: readonly WantedTable[]) => void;
  readonly onMounts: () => void;
}

/** The delay before Muster's own changes are compared, so that a burst of launches shares one audit. */
const ownChangeMs = 2_000;
const retryMs = 5_000;
const pollMs = 15_000;
const pollMsPerKey = 100;
const resyncMs = 300_000;
/** The pause after each pass, which bounds the cost of a program that keeps undoing the repairs. */
const pauseMs = 100;

/** Schedules the comparisons of what is kept with the kernel. Rules have a worker of their own, and wait for nothing else. */
export async function repairDrift(deps: DriftDeps, signal: AbortSignal): Promise<void> {
  const { clock, commands } = deps;
  const state = enforcedHostStateOf(commands);
  const tables = enforcedNftTablesOf(commands);
  const due = { keys: new Set<string>(), links: new Set<string>(), tables: new Set<string>() };
  const retry = { dueMs: 0 };
  const reportLasting = createFailureReporter(deps);

  const passes: Readonly<Record<string, (signal: AbortSignal) => Promise<number | undefined>>> = {
    async rules(until) {
      const { failed, repaired } = await drain(due.tables, (names) => tables.repair(names, until));
      deps.onTables('repaired', repaired);
      deps.onTables('failed', failed);
      for (const { name } of failed) due.tables.add(name);
      await clock.sleep(pauseMs, until);
      return failed.length > 0 ? retryMs : undefined;
    },
    async state(until) {
      const startMs = clock.monotonicMs();
      if (startMs >= retry.dueMs) {
        state.allowRetries();
        retry.dueMs = startMs + retryMs / 2;
      }
      const changed = state.select(({ link = '' }) => due.links.has(link) || due.links.has('all'));
      due.links.clear();
      for (const key of [...changed, ...state.listMissing().keys()]) due.keys.add(key);
      await drain(due.keys, (keys) => state.audit(keys, until));
      reportLasting();
      await clock.sleep(Math.max(pauseMs, Math.min(1_000, clock.monotonicMs() - startMs)), until);
      return state.listMissing().size > 0 ? retryMs : undefined;
    },
    async poll(until) {
      for (const key of await state.poll(until)) due.keys.add(key);
      if (due.keys.size > 0) queue.add('state');
      return Math.max(pollMs, pollMsPerKey * state.select(() => true).length);
    },
    resync() {
      for (const name of tables.list()) due.tables.add(name);
      due.links.add('all');
      queue.add('rules');
      queue.add('state');
      return Promise.resolve(resyncMs);
    },
  };
  const queue: WorkQueue = createWorkQueue({
    ...deps,
    name: 'drift',
    workers: Object.keys(passes).length,
    deadlineMs: resyncMs,
    backoff: { initialMs: pauseMs, maxMs: retryMs },
    async handle(key, until) {
      const recheckMs = await passes[key]?.(until);
      return recheckMs === undefined ? undefined : { recheckMs };
    },
  });

  const compareLater = (name: string): void => {
    due.tables.add(name);
    queue.addAfter('rules', ownChangeMs);
  };
  tables.onKept = compareLater;
  tables.onRestored = (restored) => deps.onTables('repaired', restored);
  state.listener = {
    ...deps,
    onKept(key) {
      due.keys.add(key);
      queue.addAfter('state', ownChangeMs);
    },
  };
  const onLink = (name: string): void => {
    if (due.links.has(name) || (name !== 'all' && !state.watches(name))) return;
    due.links.add(name);
    queue.add('state');
    // Tables are skipped while their interface is down.
    compareLater(`netdev ${portTable(name)}`);
  };
  const onTable = (name: string, chains: readonly string[]): void => {
    compareLater(name);
    if (!tables.isOwnChange(name, chains)) queue.addAfter('rules', 1);
  };
  watchKernel(clock, { onLink, onTable, onMounts: deps.onMounts, onLost: () => queue.add('resync') }, signal);
  queue.add('resync');
  queue.add('poll');
  await queue.run(signal);
}

/** Empties the set for the work, and refills it if that fails. */
async function drain<T>(due: Set<string>, work: (names: readonly string[]) => Promise<T>): Promise<T> {
  const names = [...due];
  due.clear();
  try {
    return await work(names);
  } catch (error) {
    for (const name of names) due.add(name);
    throw error;
  }
}

/** Returns a function that reports, once, what has been missing for longer than a reconcile needs. */
function createFailureReporter({ clock, commands, onFailed }: DriftDeps): () => void {
  const dueMs = new Map<string, number>();
  return () => {
    const missing = enforcedHostStateOf(commands).listMissing();
    for (const key of dueMs.keys()) if (!missing.has(key)) dueMs.delete(key);
    for (const [key, { owner, expectations }] of missing) {
      const atMs = dueMs.get(key) ?? clock.monotonicMs() + retryMs / 2;
      const isDue = clock.monotonicMs() >= atMs;
      dueMs.set(key, isDue ? Infinity : atMs);
      if (isDue)
        onFailed(
          owner,
          expectations.map(({ what }) => what),
        );
    }
  };
}
