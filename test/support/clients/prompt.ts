import assert from 'node:assert/strict';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand } from '../../../scripts/lab/run-command.ts';
import { clusterTimeoutMs, type TestCluster } from '../cluster.ts';

/** `muster`, typed at a prompt. A line is split at its spaces, and `~` is the cluster's directory. */
export function usePrompt(cluster: () => TestCluster) {
  const attempt = (line: string | readonly string[], input = '', env: NodeJS.ProcessEnv = {}) => {
    const { directory, kubectlEnv } = cluster();
    const [program, ...first] = musterProgram();
    const words = typeof line === 'string' ? line.replaceAll('~', directory).split(' ') : line;
    return tryCommand(program, [...first, ...words], {
      env: { ...kubectlEnv, ...env },
      input,
      timeoutMs: clusterTimeoutMs,
    });
  };
  /** Expects success; answers all that was printed. */
  const muster = async (...given: Parameters<typeof attempt>): Promise<string> => {
    const { code, stdout, stderr } = await attempt(...given);
    assert.equal(code, 0, `muster ${String(given[0])}: ${stdout}${stderr}`);
    return (stdout + stderr).trim();
  };
  const refused = async (line: string, why: RegExp): Promise<void> => {
    const { code, stderr } = await attempt(line);
    assert.match(stderr, why);
    assert.notEqual(code, 0);
  };
  const inside = (name: string, script: string): Promise<string> =>
    muster(['exec', name, '--', 'sh', '-c', script]);
  return { attempt, muster, refused, inside };
}
