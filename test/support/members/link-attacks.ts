import { once } from 'node:events';
import { createServer, type Server } from 'node:https';
import type { RequestListener } from 'node:http';
import { createPublicKey } from 'node:crypto';
import type { AddressInfo } from 'node:net';
import { encodeLinkToken } from '../../../src/membership/client/link-token.ts';
import { createSelfSignedCertificate } from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem, pinOfKey } from '../../../src/membership/pki/keys.ts';

export function tamperWith(token: string, change: Readonly<Record<string, unknown>>): string {
  const fields = JSON.parse(Buffer.from(token, 'base64').toString()) as object;
  return Buffer.from(JSON.stringify({ ...fields, ...change })).toString('base64');
}

export interface HostileCluster extends Disposable {
  readonly token: string;
  /** What it does with every request from now on; at first it behaves. */
  answer: RequestListener;
}

/** A server on the loopback that issues a token as a cluster does, and then answers as it likes. */
export async function startHostileCluster(): Promise<HostileCluster> {
  const key = createPrivateKeyPem();
  const cert = await createSelfSignedCertificate(key, 'hostile', Date.now());
  const server: Server = createServer({ key, cert }, (request, response) =>
    hostile.answer(request, response),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const addresses = [`127.0.0.1:${(server.address() as AddressInfo).port}`];
  const hostile: HostileCluster = {
    token: encodeLinkToken({
      serverName: `x.${crypto.randomUUID()}.link.muster.internal`,
      fingerprint: pinOfKey(createPublicKey(key)),
      addresses,
      secret: 'a'.repeat(64),
      expiresAt: '',
    }),
    answer: (_request, response) => void response.end(JSON.stringify({ member: 'h1', addresses })),
    [Symbol.dispose]() {
      server.close().closeAllConnections();
    },
  };
  return hostile;
}
