import assert from 'node:assert/strict';
import type { Member } from '../../../src/api/generated/member.ts';
import { rewriteRestoredMembers } from '../../../src/daemon/commands/cluster/rewrite-restored-members.ts';
import { findUnschedulableReason } from '../../../src/reconcilers/member/availability.ts';
import { buildMember } from '../../support/build-objects.ts';

describe('daemon: the members of a restored cluster', () => {
  it('get no instances until they are back', () => {
    const entries = ['a', 'b'].map((name) => ({
      key: `/registry/muster.dev/members/${name}`,
      revision: 1,
      value: Buffer.from(JSON.stringify(buildMember(name))),
    }));
    const self = { id: '2', name: 'a', address: 'a:8443', publicKeySha256: '', failureDomain: 0 };
    const revised = rewriteRestoredMembers(entries, self, 0).flatMap((one) =>
      one.kind === 'put' ? [JSON.parse(Buffer.from(one.value).toString()) as Member] : [],
    );
    assert.deepEqual(revised.map(findUnschedulableReason), [undefined, 'is offline']);
  });
});
