import assert from 'node:assert/strict';
import { findImageUpdate } from '../../../../src/hostagent/erasure/follow-image.ts';

describe('hostagent/instance: findUpdate', () => {
  const follows = { rebuildOnImageUpdate: true };
  const disk = { isMade: true, imageDigest: 'sha256:old' };
  const image = { imageDigest: 'sha256:new' };

  it("returns the image's new version", () =>
    assert.equal(findImageUpdate(follows, disk, image), 'sha256:new'));

  const kept: readonly (readonly [string, ...Parameters<typeof findImageUpdate>])[] = [
    ['that does not ask', {}, disk, image],
    ['that is up to date', follows, { ...disk, ...image }, image],
    ['whose Image is gone', follows, disk, {}],
    ['that is protected', follows, disk, { ...image, isProtectedFromDeletion: true }],
    ['that is on its way to another cluster', { ...follows, hold: 'Leaving' }, disk, image],
    ['that came from another cluster', follows, { ...disk, imageDigest: 'none' }, image],
    ['whose disk is being made', follows, { ...disk, isMade: false }, image],
  ];
  for (const [name, ...given] of kept)
    it(`returns no update for an instance ${name}`, () => assert.equal(findImageUpdate(...given), undefined));
});
