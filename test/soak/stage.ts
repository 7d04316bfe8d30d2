import { randomUUID } from 'node:crypto';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';

import { musterdProgram } from '../../scripts/lab/musterd-program.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import { openFaultCluster, type FaultCluster } from '../proof/cluster/fault-cluster.ts';
import type { Random } from '../proof/random.ts';
import { ensurePreviousRelease } from '../support/bare-hosts/previous-release.ts';
import { buildTestCluster, writeContexts, type TestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { Journal } from './journal.ts';

/** Five members that can be hurt, and the ways to talk to them while they are. */
export interface Stage {
  readonly faulty: FaultCluster;
  readonly cluster: TestCluster;
  readonly journal: Journal;
  /** Is given to the cluster as a secret, and must never be told. */
  readonly canary: string;
  /** Members that run this release from their next start on; the others run the one before. */
  readonly upgraded: Set<string>;
  /** Names of the instances that were healed. */
  readonly healed: Set<string>;
  /** By the name of an instance, the members that it had moved away from and that were offline when it was deleted. */
  readonly absentees: Map<string, readonly string[]>;
  /** Tries a member after the other, until it succeeds or `timeoutMs` are over. */
  insist<T>(
    what: string,
    attempt: (api: ClusterApi, signal: AbortSignal, member: number) => Promise<T>,
  ): Promise<T>;
  close(): Promise<void>;
}

export const memberCount = 5;

// Whatever is wished has to come true in this time, though faults go on. A move that has failed rests for five minutes.
const timeoutMs = 9 * 60_000;
const requestMs = 10_000;
const pauseMs = 700;

export async function openStage(random: Random): Promise<Stage> {
  const upgraded = new Set<string>();
  const programs = { former: [await buildFormerMusterd()], present: musterdProgram() };
  const faulty = await openFaultCluster({
    name: 'soak',
    memberCount,
    diskMiB: 8_192,
    program: ({ name }) => (upgraded.has(name) ? programs.present : programs.former),
  });
  const cluster = buildTestCluster(faulty.lab, faulty.claim);
  await writeContexts(cluster);
  const apis = faulty.members.map((_, index) => ({ api: cluster.openApi(index + 1), member: index + 1 }));
  return {
    faulty,
    cluster,
    upgraded,
    healed: new Set(),
    absentees: new Map(),
    journal: new Journal(),
    canary: `canary${randomUUID().replaceAll('-', '')}`,
    insist: (what, attempt) =>
      eventually(what, timeoutMs, async () => {
        const { api, member } = random.pick(apis);
        try {
          return await attempt(api, AbortSignal.timeout(requestMs), member);
        } catch (error) {
          await delay(pauseMs);
          throw error;
        }
      }),
    async close() {
      cluster.runs.stop();
      await Promise.all([
        ...apis.map(({ api }) => api[Symbol.asyncDispose]()),
        ...faulty.members.map(({ client }) => client.close()),
      ]);
    },
  };
}

async function buildFormerMusterd(): Promise<string> {
  const tree = await ensurePreviousRelease();
  await runCommand('env', ['-C', tree, 'sh', 'scripts/compile-helpers', 'build', 'cc', '-O2'], {
    timeoutMs: 600_000,
  });
  return path.join(tree, 'build', 'bin', 'musterd');
}
