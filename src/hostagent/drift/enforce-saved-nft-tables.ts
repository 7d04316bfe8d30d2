import { formatTruncatedList } from '../../base/format-truncated-list.ts';
import { pause } from '../../runtime/backoff.ts';
import { createWorkQueue } from '../../runtime/work-queue.ts';
import type { AgentTools } from '../shared/agent-tools.ts';
import type { CommandRunner } from '../exec/command.ts';
import { EnforcedNftTables } from './enforced-nft-tables.ts';
import { watchKernel } from './watch-kernel.ts';

interface HoldDeps extends Pick<AgentTools, 'clock' | 'logger' | 'random'> {
  readonly commands: CommandRunner;
}

/** The API usually responds within this time. */
const graceMs = 1_000;
const pauseMs = 100;
const retryMs = 5_000;

/** Restores the rules that an earlier musterd has left, while this one cannot reach the API to learn the wanted ones. */
export async function enforceSavedNftTables(deps: HoldDeps, signal: AbortSignal): Promise<void> {
  const { clock, commands, logger } = deps;
  if (!(await pause(clock, graceMs, signal))) return;
  const tables = new EnforcedNftTables(commands);
  const queue = createWorkQueue({
    ...deps,
    name: 'held rules',
    workers: 1,
    deadlineMs: 60_000,
    async handle(_key, until) {
      if (tables.list().length === 0) {
        await tables.adopt(until);
        logger.info(
          { tables: tables.list().length },
          'keeping the present nftables rules until the API responds',
        );
      }
      const { failed, repaired } = await tables.repair(tables.list(), until);
      if (repaired.length > 0)
        logger.warn(
          { tables: formatTruncatedList(repaired.map(({ name }) => name)) },
          'the host has drifted',
        );
      await clock.sleep(pauseMs, until);
      return failed.length > 0 ? { recheckMs: retryMs } : undefined;
    },
  });
  const compare = (): void => queue.add('rules');
  const ignore = (): void => undefined;
  watchKernel(clock, { onTable: compare, onLost: compare, onLink: ignore, onMounts: ignore }, signal);
  compare();
  await queue.run(signal);
}
