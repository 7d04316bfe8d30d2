import assert from 'node:assert/strict';
import { TenantText, withoutTenantText } from '../../../src/api/tenant-text.ts';

describe('api: tenant-supplied text in messages', () => {
  it('appears only in a message about its own namespace', () => {
    const text = new TenantText('call "me"', 'shop');
    assert.equal(text.appendTo('failed', { metadata: { namespace: 'shop' } }), 'failed: "call \\"me\\""');
    for (const namespace of ['other', undefined])
      assert.equal(text.appendTo('failed', { metadata: { namespace } }), 'failed');
    assert.doesNotMatch(JSON.stringify(text), /call/);
  });

  for (const [failure, own] of [
    [
      'instance shop/db: backup.before exited with 3: "call me"',
      'instance shop/db: backup.before exited with 3',
    ],
    ['volume shop/data: [CommandFailed] tar: call me', 'volume shop/data: [CommandFailed]'],
    ["the member's disk lacks <disk>/call me", "the member's disk lacks"],
    ['member n2 is offline', 'member n2 is offline'],
  ])
    it(`is removed from ${failure}`, () => assert.equal(withoutTenantText(failure), own));
});
