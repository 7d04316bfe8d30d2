import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { keyFingerprint } from '../../../../src/apiserver/authn/client-certificate.ts';
import { createFlowControl } from '../../../../src/apiserver/flow/flow-control.ts';
import { handleRequest, type RequestDeps } from '../../../../src/apiserver/handle-request.ts';
import type { Exchange } from '../../../../src/apiserver/http/exchange.ts';
import { createLinkRoute, type LinkRouteDeps } from '../../../../src/membership/links/link-route.ts';
import { createSelfSignedCertificate } from '../../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../../src/membership/pki/keys.ts';

describe('membership/links/link-route', () => {
  const makeCertificate = async () =>
    new X509Certificate(await createSelfSignedCertificate(createPrivateKeyPem(), 'rome', Date.now()));

  it("admits a link's key, and no other, when anonymous clients have used up their limit", async () => {
    const own = await makeCertificate();
    const other = await makeCertificate();
    const record = { peer: { fingerprint: keyFingerprint(own) } };
    const links = { answering: () => ({ link: { metadata: { name: 'rome' } }, record }) };
    const route = createLinkRoute({ links } as unknown as LinkRouteDeps); // it answers nothing here
    const flow = createFlowControl();
    for (let count = 0; count < 400; count += 1) flow.enterUnauthenticated(`address-${count}`);
    const deps = { flow, extraRoutes: [{ ...route, handle: () => Promise.resolve(undefined) }] };
    const ask = (certificate: X509Certificate) => {
      const socket = { getPeerCertificate: () => certificate };
      const request = { headers: {}, socket, httpVersionMajor: 1 };
      const url = new URL(route.prefix, 'https://paris');
      const exchange = { method: 'GET', request, url, info: { path: route.prefix }, log: {} };
      return handleRequest(exchange as unknown as Exchange, deps as unknown as RequestDeps); // all that a public path needs
    };
    await ask(own);
    await assert.rejects(ask(other), /Too many requests/);
  });
});
