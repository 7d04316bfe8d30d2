import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { isMemberOf } from '../../../../src/membership/pki/is-member-of.ts';
import { createTestPki } from '../../../support/certificates.ts';

describe('membership/pki/is-member-of', () => {
  it('recognizes a member by a currently trusted CA', async () => {
    const former = await createTestPki();
    const next = await createTestPki();
    const held = { authorities: [former.caPem] };
    const isMember = isMemberOf({ authorities: () => held.authorities });
    const young = new X509Certificate((await next.issueMember('n1')).certPem);
    assert.equal(isMember(young), false);
    held.authorities = [former.caPem, next.caPem];
    assert.equal(isMember(young), true);
    const person = new X509Certificate((await next.issueClient('ada', ['staff'])).certPem);
    assert.equal(isMember(person), false);
  });

  it('recognizes a member by its key if no trusted CA has signed it', async () => {
    const own = await createTestPki();
    const elsewhere = await createTestPki();
    const known = await elsewhere.issueMember('n1');
    const isMember = isMemberOf({
      authorities: () => [own.caPem],
      isKnownKey: (publicKeySha256) => publicKeySha256 === known.publicKeySha256,
    });
    assert.equal(isMember(new X509Certificate(known.certPem)), true);
    assert.equal(isMember(new X509Certificate((await elsewhere.issueMember('n1')).certPem)), false);
  });
});
