import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { readHostFacts } from '../../../src/hostagent/member/host-facts.ts';
import { linkAlias } from '../../../src/hostagent/network/bridge/bridge-output.ts';

const run = promisify(execFile);

describe('hostagent/member/host-facts, on real interfaces', () => {
  it("reports the host's addresses, without those of managed bridges", async () => {
    const setUp = [
      'ip link add eth0 up type bridge && ip addr add 192.0.2.7/24 dev eth0',
      'ip link add idle type bridge && ip addr add 192.0.2.8/24 dev idle',
      `ip link add good up type bridge && ip link set good alias ${linkAlias('n1')}`,
      'ip addr add 10.60.0.1/24 dev good',
    ].join(' && ');
    // Each command gets a network namespace of its own, with the same interfaces.
    const commands: CommandRunner = {
      async run({ program, args }) {
        const script = `${setUp} && exec "$@"`;
        const { stdout } = await run('unshare', ['--net', 'sh', '-c', script, 'sh', program, ...args]);
        return stdout;
      },
    };
    const { addresses } = await readHostFacts(commands, new AbortController().signal);
    assert.deepEqual(addresses, ['192.0.2.7']);
  });
});
