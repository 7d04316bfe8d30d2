import assert from 'node:assert/strict';
import { formatPlacement } from '../../../src/cli/explain.ts';
import { buildInstance } from '../../support/build-objects.ts';

describe('cli/explain-placement', () => {
  const healed = { from: 'n3', epoch: 2, at: '2030-01-01T00:00:00Z', disk: 'Shared' } as const;
  const explain = (epoch: number) =>
    formatPlacement(buildInstance('wiki', { status: { member: 'n2', epoch, healed } }));

  it('names the healing that has brought an instance to its member', () => {
    assert.equal(
      explain(2),
      'wiki is on member n2 because n3 failed: it was taken over from n3 with its disk',
    );
  });

  it('omits a healing if the instance has moved since', () => {
    assert.doesNotMatch(explain(3), /failed/);
  });
});
