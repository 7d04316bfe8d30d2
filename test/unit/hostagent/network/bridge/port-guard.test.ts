import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HostError, isHostError } from '../../../../../src/hostagent/exec/host-error.ts';
import { createPortGuard } from '../../../../../src/hostagent/network/port-guard.ts';

describe('hostagent/network/bridge/port-guard', () => {
  it('says what is missing where the kernel cannot hold the rules, and lets nobody start without', async () => {
    const refusing = new HostError('CommandFailed', 'running nft failed: No such file or directory');
    const guard = createPortGuard({ run: () => Promise.reject(refusing) }, '/nowhere');
    await assert.rejects(guard.checkKernel(new AbortController().signal), (error) => {
      assert(isHostError(error, 'NotSupported'));
      return /nftables with ingress hooks .* unfilteredInstances/.test(error.message);
    });
  });

  it('gives a card the rules of its next network back, if that took it while the former removed them', async () => {
    const folder = await mkdtemp(join(tmpdir(), 'muster-guard-'));
    const { signal } = new AbortController();
    const [former, next] = ['former', 'next'].map((name) => ({
      name,
      uid: name,
      interface: name,
      takenInterfaces: [],
    }));
    assert(former !== undefined && next !== undefined);
    const links: object[] = [];
    const loaded: string[] = [];
    const guard = createPortGuard(
      {
        async run({ program, args, input }) {
          if (program === 'ip') return JSON.stringify(links);
          if (input?.kind !== 'text') return '{"nftables":[]}';
          if (args.includes('--check')) return '';
          if (loaded.push(input.text) > 1) return '';
          await guard.put(next, 'mv1', { digest: 'b', text: 'chain rules_b {}' });
          links.push({ ifname: 'mv1', master: 'next' });
          return '';
        },
      },
      folder,
    );
    await guard.checkKernel(signal);
    await guard.put(former, 'mv1', { digest: 'a', text: 'chain rules_a {}' });
    await guard.remove(former, 'mv1', signal);
    await rm(folder, { recursive: true });
    assert.match(loaded.at(-1) ?? '', /rules_b/);
  });
});
