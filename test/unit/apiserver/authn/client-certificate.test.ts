import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import {
  createCertificateAuthenticator,
  type CertificateAuthenticatorDeps,
} from '../../../../src/apiserver/authn/client-certificate.ts';
import type { PeerCertificateSource } from '../../../../src/base/net/read-peer-certificate.ts';
import { createTestPki, type IssuedCertificate, type TestPki } from '../../../support/certificates.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

/** A connection whose client has proven that it holds the key of this certificate. */
function connectionWith({ certPem }: Pick<IssuedCertificate, 'certPem'>): PeerCertificateSource {
  return { getPeerCertificate: () => new X509Certificate(certPem) };
}

describe('apiserver/authn/client-certificate: two CAs', () => {
  const clock = new FakeClock();
  let former: TestPki;
  let next: TestPki;
  let held: { authorities: readonly string[] };

  before(async () => {
    former = await createTestPki(clock.now());
    next = await createTestPki(clock.now());
  });
  beforeEach(() => {
    held = { authorities: [former.caPem] };
  });

  function authenticate(more: Partial<CertificateAuthenticatorDeps> = {}) {
    return createCertificateAuthenticator({
      authorities: () => held.authorities,
      clock,
      identities: { find: () => undefined },
      ...more,
    });
  }

  it('accepts certificates of either CA, and closes a connection whose CA is no longer trusted', async () => {
    const whoIs = authenticate();
    const old = await former.issueClient('ada', ['staff']);
    const young = await next.issueClient('bob', ['staff']);
    const oldSocket = connectionWith(old);
    const youngSocket = connectionWith(young);
    assert.equal(whoIs(oldSocket).name, 'ada');
    assert.throws(() => whoIs(youngSocket), /Unauthorized/);
    held.authorities = [next.caPem, former.caPem];
    assert.equal(whoIs(oldSocket).name, 'ada');
    assert.equal(whoIs(youngSocket).name, 'bob');
    held.authorities = [next.caPem];
    assert.throws(() => whoIs(oldSocket), /Unauthorized/);
    assert.equal(whoIs(youngSocket).name, 'bob');
  });

  it("identifies a member by its key regardless of the certificate's issuer, and only as a member", async () => {
    const n1 = await next.issueMember('n1');
    const isMemberKey = (name: string, sha256: string) => name === 'n1' && sha256 === n1.publicKeySha256;
    const whoIs = authenticate({ isMemberKey });
    const { name, groups } = whoIs(connectionWith(n1));
    assert.deepEqual([name, groups], ['system:member:n1', ['system:members', 'system:authenticated']]);
    for (const stranger of [
      await next.issueMember('n2'),
      await next.issueMember('n1'),
      await next.issueClient('system:member:n1', ['system:masters']),
      await next.issueClient('root', ['system:masters']),
    ]) {
      assert.throws(() => whoIs(connectionWith(stranger)), /Unauthorized/);
    }
  });

  it('authenticates no client by its key if member keys are unknown', async () => {
    const n1 = await next.issueMember('n1');
    assert.throws(() => authenticate()(connectionWith(n1)), /Unauthorized/);
  });
});
