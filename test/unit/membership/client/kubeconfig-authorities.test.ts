import assert from 'node:assert/strict';
import { createAuthority } from '../../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../../src/membership/pki/keys.ts';
import {
  replaceClusterCasInBundle,
  withAuthorities,
  type Authorities,
  type KubeconfigWithCas,
} from '../../../../src/membership/client/kubeconfig-authorities.ts';

const pem = (text: string): string => `-----BEGIN CERTIFICATE-----\n${text}\n-----END CERTIFICATE-----\n`;
const data = (...texts: readonly string[]): string => Buffer.from(texts.map(pem).join('')).toString('base64');
const file = (...authorities: readonly string[]): KubeconfigWithCas => ({
  clusters: [
    { name: 'muster', cluster: { 'certificate-authority-data': data(...authorities) } },
    { name: 'muster-n2', cluster: { 'certificate-authority-data': data(...authorities) } },
    { name: 'elsewhere', cluster: { 'certificate-authority-data': data('else') } },
  ],
  contexts: [{ name: 'here', context: { cluster: 'muster' } }],
  'current-context': 'here',
});

describe('runtime: CAs of a kubeconfig', () => {
  it("appends a trust anchor after the cluster's CA, in this cluster's entries only", () => {
    assert.deepEqual(withAuthorities(file('own'), { anchorPem: pem('anchor') }), file('own', 'anchor'));
  });

  it('replaces or removes an older trust anchor', () => {
    assert.deepEqual(withAuthorities(file('own', 'old'), { anchorPem: pem('new') }), file('own', 'new'));
    assert.deepEqual(withAuthorities(file('own', 'old'), {}), file('own'));
  });

  it("replaces the cluster's CA", () => {
    const authorities = { clusterPems: [pem('next')], anchorPem: pem('anchor') };
    assert.deepEqual(withAuthorities(file('own', 'anchor'), authorities), file('next', 'anchor'));
  });

  it("replaces the cluster's CA, and keeps the other trust anchors", () => {
    const authorities = { clusterPems: [pem('next')], keepsOthers: true };
    assert.deepEqual(withAuthorities(file('own', 'anchor'), authorities), file('next', 'anchor'));
  });

  it('keeps both CAs of a cluster beside another anchor during a rotation', async () => {
    const [former, next, anchor] = await Promise.all(
      ['c1', 'c1', 'company'].map((name) =>
        createAuthority(name, createPrivateKeyPem(), Date.UTC(2026, 0, 1)),
      ),
    );
    assert(former !== undefined && next !== undefined && anchor !== undefined);
    const merge = (before: readonly string[], authorities: Authorities) =>
      replaceClusterCasInBundle(before.join(''), authorities);
    const keeping = { clusterPems: [next, former], keepsOthers: true };
    assert.equal(merge([former, next], { anchorPem: anchor }), former + next + anchor);
    assert.equal(merge([former, anchor], keeping), next + former + anchor);
    assert.equal(merge([next, former, anchor], { clusterPems: [next], keepsOthers: true }), next + anchor);
    assert.equal(merge([], {}), '');
  });

  it('changes nothing without need', () => {
    assert.equal(withAuthorities(file('own', 'anchor'), { anchorPem: pem('anchor') }), undefined);
    assert.equal(withAuthorities({}, { anchorPem: pem('anchor') }), undefined);
  });
});
