import assert from 'node:assert/strict';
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
});
