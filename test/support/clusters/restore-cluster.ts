import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';

import { ensureHub, ensureMemberNetwork } from '../../../scripts/lab/host-network.ts';
import { runMusterd } from '../../../scripts/lab/member-process.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { writeContexts, type TestCluster } from '../cluster.ts';

/** Removes every host with all that it has, restores the store on a new n1, and lets new hosts join until there are `count`. */
export async function restoreOnNewHosts(
  cluster: TestCluster,
  words: readonly string[],
  count: number,
  meanwhile?: () => Promise<void>,
): Promise<void> {
  const { lab } = cluster;
  const first = lab.member(1);
  await lab.purge();
  assert.deepEqual(await lab.listMembers(), []);
  await mkdir(lab.spec.directory, { mode: 0o755 });
  await ensureHub(lab.spec);
  await ensureMemberNetwork(lab.spec, first);
  await meanwhile?.();
  const flags = ['--data-dir', first.dataDirectory, '--name', first.name, '--address', first.address];
  await runMusterd(first, ['cluster', 'restore', ...words, ...flags]);
  await lab.up(count);
  await writeContexts(cluster);
}

/** For what is meant to fail, or tells what matters on standard error. */
export function tryMuster(
  { kubectlEnv: env }: Pick<TestCluster, 'kubectlEnv'>,
  words: readonly string[],
): Promise<CommandResult> {
  const [program, ...first] = musterProgram();
  return tryCommand(program, [...first, ...words], { env, timeoutMs: 600_000 });
}
