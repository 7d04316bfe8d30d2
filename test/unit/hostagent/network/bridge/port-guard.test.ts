import assert from 'node:assert/strict';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { HostError, isHostError } from '../../../../../src/hostagent/exec/host-error.ts';
import { createNicPortFilter } from '../../../../../src/hostagent/network/port-filter.ts';

describe('hostagent/network/port-guard', () => {
  it('reports missing kernel support for the rules, and starts no instance without them', async () => {
    const refusing = new HostError('CommandFailed', 'running nft failed: No such file or directory');
    const guard = createNicPortFilter({ run: () => Promise.reject(refusing) }, '/nowhere');
    await assert.rejects(guard.checkKernel(new AbortController().signal), (error) => {
      assert(isHostError(error, 'NotSupported'));
      return /nftables with ingress hooks .* unfilteredInstances/.test(error.message);
    });
  });

  it('lets the next network of a NIC wait while the former removes its rules', async () => {
    const directory = await mkdtemp(join(tmpdir(), 'muster-guard-'));
    const { signal } = new AbortController();
    const [former, next] = ['former', 'next'].map((name) => ({
      name,
      uid: name,
      interface: name,
      takenInterfaces: [],
    }));
    assert(former !== undefined && next !== undefined);
    const done: string[] = [];
    const other = createNicPortFilter({ run: () => assert.fail() }, directory);
    let taken = Promise.resolve(0);
    const guard = createNicPortFilter(
      {
        async run({ program, args }) {
          if (program === 'ip' || args.includes('--check')) return '[]';
          const rules = { digest: 'b', text: 'chain rules_b {}' };
          taken = other.put(next, 'mv1', rules, signal).then(() => done.push('put'));
          await Promise.race([taken, delay(200)]);
          done.push('removed');
          return '';
        },
      },
      directory,
    );
    await guard.checkKernel(signal);
    await guard.put(former, 'mv1', { digest: 'a', text: 'chain rules_a {}' }, signal);
    await guard.remove(former, 'mv1', signal);
    await taken;
    assert.deepEqual(done, ['removed', 'put']);
    assert.match(await readFile(join(directory, 'mv1'), 'utf8'), /rules_b/);
    await rm(directory, { recursive: true });
  });
});
