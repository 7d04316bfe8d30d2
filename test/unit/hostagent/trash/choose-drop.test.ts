import assert from 'node:assert/strict';
import { chooseDrops } from '../../../../src/hostagent/trash/choose-drop.ts';
import { buildTrashItem } from '../../../support/build-objects.ts';

describe('trash: what a pool drops', () => {
  const choose = (items: Parameters<typeof chooseDrops>[0], usedBytes: number, metadataPercent = 0) =>
    chooseDrops(items, { totalBytes: 100, usedBytes, health: { metadataPercent } }).items.map(
      ({ metadata }) => metadata.name,
    );
  const at = (hour: number, namespace: string, more = {}) =>
    buildTrashItem(`${namespace}${hour}`, {
      erasedAt: `2026-01-01T0${hour}:00:00Z`,
      of: { kind: 'Instance', namespace, name: 'web' },
      ...more,
    });
  const items = [at(3, 'busy'), at(1, 'quiet'), at(2, 'busy')];

  it('is nothing while a tenth is free', () => assert.deepEqual(choose(items, 89), []));

  it('is the oldest item of the namespace that has most, also when only thin metadata runs short', () =>
    assert.deepEqual([choose(items, 91), choose(items, 5, 95)], [['busy2'], ['busy2']]));

  it('goes by the space that is available, if the file system has reserved some', () =>
    assert.equal(chooseDrops(items, { totalBytes: 100, usedBytes: 70, availableBytes: 0 }).items.length, 1));

  it('counts one large disk for more than two small ones', () =>
    assert.deepEqual(choose([...items, at(4, 'large', { sizeBytes: 2 ** 40 })], 95), ['large4']));

  it('is the oldest items of a namespace that would fill the database', () => {
    const large = [1, 2, 3, 4, 5, 6].map((hour) => at(hour, 'flood', { manifest: 'x'.repeat(1_000_000) }));
    assert.deepEqual(choose([...items, ...large], 5), ['flood2', 'flood1']);
  });
});
