import assert from 'node:assert/strict';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import type { TestCluster } from '../cluster.ts';

/** Runs `muster` against the cluster and answers its output; a failure is an error with what it printed. */
export async function runMuster(
  { kubectlEnv: env }: Pick<TestCluster, 'kubectlEnv'>,
  words: readonly string[],
  { input = '', timeoutMs = 600_000 } = {},
): Promise<string> {
  const [program, ...first] = musterProgram();
  const { code, stdout, stderr } = await tryCommand(program, [...first, ...words], { env, input, timeoutMs });
  assert.equal(code, 0, `muster ${words.join(' ')}: ${stderr}${stdout}`);
  return stdout;
}
