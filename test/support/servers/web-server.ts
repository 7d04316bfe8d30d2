import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';

export interface WebServer extends AsyncDisposable {
  readonly url: string;
  readonly port: number;
}

export interface SelfSigned {
  readonly key: string;
  readonly cert: string;
}

/** Valid for 127.0.0.1 and for names that end in .muster.test. */
export function createSelfSigned(): SelfSigned {
  const names = 'subjectAltName=IP:127.0.0.1,DNS:*.muster.test';
  const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes', '-keyout', '-'];
  const args = ['req', '-x509', ...key, '-subj', '/CN=test', '-addext', names];
  const pem = execFileSync('openssl', args, { encoding: 'utf8', stdio: 'pipe' });
  const at = pem.indexOf('-----BEGIN CERTIFICATE');
  return { key: pem.slice(0, at), cert: pem.slice(at) };
}

export async function startWebServer(
  handle: RequestListener,
  tls?: SelfSigned,
  address = '127.0.0.1',
): Promise<WebServer> {
  const server = tls === undefined ? createServer(handle) : createTlsServer(tls, handle);
  await once(server.listen(0, address), 'listening');
  const { port } = server.address() as AddressInfo;
  return {
    url: `${tls === undefined ? 'http' : 'https'}://${address}:${port}`,
    port,
    [Symbol.asyncDispose]() {
      server.closeAllConnections();
      return server[Symbol.asyncDispose]();
    },
  };
}
