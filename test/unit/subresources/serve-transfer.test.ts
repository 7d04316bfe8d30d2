import assert from 'node:assert/strict';
import type { SubresourceRequest } from '../../../src/apiserver/subresources/streamed-subresource.ts';
import type { Host } from '../../../src/hostagent/host/host.ts';
import { createTransferSubresources } from '../../../src/subresources/serve-transfer.ts';
import { FakeClock } from '../../support/fake-clock.ts';

describe('subresources/serve-transfer: a VM that is offered to a linked cluster', () => {
  const object = {
    metadata: { name: 'db', uid: 'u' },
    spec: { hold: 'run', live: { step: 'Send', cluster: 'rome' } },
    status: { member: 'n1', live: { run: 'run', state: 'Offered' } },
  };
  async function fetchAs(link: string, allowed: readonly string[]): Promise<void> {
    const [served] = createTransferSubresources({
      memberName: 'n1',
      clock: new FakeClock(),
      findSurroundings: () => undefined,
      findHost: () => ({ instances: { memory: {} } }) as Host, // nothing is read before the answer begins
      allowsLiveMoves: (name) => Promise.resolve(allowed.includes(name)),
    });
    await served?.handle({
      object,
      query: new URLSearchParams('uid=u&machine'),
      user: { name: `system:link:${link}`, groups: [] },
      response: { setTimeout: () => assert.fail('it is sent') },
    } as unknown as SubresourceRequest); // all that is looked at until then
  }

  it('is sent to the cluster to which it was offered', () =>
    assert.rejects(fetchAs('rome', ['rome']), /it is sent/));
  it('is not sent to any other linked cluster', () =>
    assert.rejects(fetchAs('oslo', ['rome', 'oslo']), /not moving live/));
  it("is not sent if the link's liveMoves permission has since been revoked", () =>
    assert.rejects(fetchAs('rome', []), /requires spec.liveMoves/));
});
