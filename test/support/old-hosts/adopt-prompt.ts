import assert from 'node:assert/strict';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { onHostOf } from '../../../scripts/lab/member-process.ts';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { clusterTimeoutMs, type TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import type { OldDaemon } from './old-daemon.ts';

/** `muster adopt`, typed on the host of an old daemon. A line is split at its spaces. */
export function useAdopt(cluster: () => TestCluster, old: () => OldDaemon) {
  const wordsOf = (line: string) =>
    onHostOf(old().host, [...musterProgram(), 'adopt', ...line.split(' '), '--from', old().socket]);
  const attempt = (line: string): Promise<CommandResult> => {
    const [program, ...args] = wordsOf(line);
    return tryCommand(program, args, { env: cluster().kubectlEnv, timeoutMs: clusterTimeoutMs });
  };
  return {
    wordsOf,
    /** Expects success; answers all that was printed. */
    adopt: async (line: string): Promise<string> => {
      const { code, stdout, stderr } = await attempt(line);
      assert.equal(code, 0, `muster adopt ${line}: ${stdout}${stderr}`);
      return stdout + stderr;
    },
    refused: async (line: string, why: RegExp): Promise<void> => {
      const { code, stderr } = await attempt(line);
      assert.match(stderr, why);
      assert.notEqual(code, 0);
    },
    lxc: async (line: string): Promise<string> => (await old().client(...line.split(' '))).trim(),
    insideOld: async (name: string, script: string): Promise<string> => {
      const [instance = '', project = 'default'] = name.split('/').toReversed();
      return (await old().client('exec', '--project', project, instance, '--', 'sh', '-ec', script)).trim();
    },
  };
}

const nicScript = `cat /sys/class/net/eth0/address; ip -4 -o address show eth0 | grep -o 'inet [0-9.]*'`;

/** Its MAC and IPv4 address, as soon as it has both. */
export function readNic(run: (script: string) => Promise<string>): Promise<{ mac: string; address: string }> {
  return eventually('an address', 60_000, async () => {
    const [, mac, address] = /^(\S+)\s+inet (\S+)$/.exec(await run(nicScript)) ?? [];
    assert(mac !== undefined && address !== undefined);
    return { mac, address };
  });
}
