import assert from 'node:assert/strict';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import type { TestCluster } from '../cluster.ts';

/** Runs `muster` against the cluster and answers its output; a failure is an error with what it printed. */
export async function runMuster(
  cluster: Pick<TestCluster, 'kubectlEnv'>,
  words: readonly string[],
  options: { readonly input?: string; readonly timeoutMs?: number } = {},
): Promise<string> {
  const { code, stdout, stderr } = await tryMuster(cluster, words, options);
  assert.equal(code, 0, `muster ${words.join(' ')}: ${stderr}${stdout}`);
  return stdout;
}

/** Returns the exit code and both outputs. */
export function tryMuster(
  { kubectlEnv: env }: Pick<TestCluster, 'kubectlEnv'>,
  words: readonly string[],
  { input = '', timeoutMs = 600_000 } = {},
): ReturnType<typeof tryCommand> {
  const [program, ...first] = musterProgram();
  return tryCommand(program, [...first, ...words], { env, input, timeoutMs });
}
