// Transfers a new cluster's kubeconfig from its first host to the client that requested that host (ADR 197).
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connect, createServer } from 'node:tls';

export const kubeconfigHandoverPort = 9445;

// Only a PSK cipher suite is allowed, so that no peer can authenticate with a certificate instead of the key.
const byKeyAlone = { ciphers: 'ECDHE-PSK-CHACHA20-POLY1305', maxVersion: 'TLSv1.2' } as const;
const exchangeMs = 20_000;
const maxChars = 1024 * 1024;
const end = '\0';

export interface KubeconfigHandover {
  /** The TLS pre-shared key, as 64 hex digits. */
  readonly key: string;
  readonly port: number;
}

/** Serves the kubeconfig until a client that knows the key confirms that it has stored it. */
export async function offerKubeconfig(
  { key, port }: KubeconfigHandover,
  kubeconfig: string,
  signal: AbortSignal,
): Promise<void> {
  const options = { ...byKeyAlone, pskCallback: () => Buffer.from(key, 'hex'), handshakeTimeout: exchangeMs };
  const server = createServer(options, (socket) => {
    socket.on('error', () => undefined); // the next client can still fetch the kubeconfig
    socket.once('data', () => server.emit('kept'));
    socket.setTimeout(exchangeMs, () => socket.destroy());
    socket.write(kubeconfig + end);
  });
  const open = new Set<Socket>();
  server.on('connection', (socket: Socket) => open.add(socket.once('close', () => open.delete(socket))));
  server.on('tlsClientError', (_error, socket) => socket.destroy());
  try {
    await once(server.listen(port), 'kept', { signal });
  } finally {
    server.close();
    for (const socket of open) socket.destroy();
  }
}

/** Confirms to the host only after `keep` has succeeded. Until then the kubeconfig can be fetched again. */
export async function fetchKubeconfig(
  { key, port }: KubeconfigHandover,
  host: string,
  keep: (kubeconfig: string) => Promise<void>,
): Promise<void> {
  const pskCallback = () => ({ psk: Buffer.from(key, 'hex'), identity: 'muster' });
  const socket = connect({ ...byKeyAlone, host, port, pskCallback, checkServerIdentity: () => undefined });
  const limit = AbortSignal.timeout(exchangeMs);
  const giveUp = (): void => void socket.destroy(new Error(`no answer within ${exchangeMs / 1_000} s`));
  limit.addEventListener('abort', giveUp);
  try {
    let text = '';
    for await (const chunk of socket.setEncoding('utf8').iterator({ destroyOnReturn: false })) {
      text += String(chunk);
      if (text.endsWith(end) || text.length > maxChars) break;
    }
    if (!text.endsWith(end)) throw new Error('it sent an incomplete kubeconfig');
    socket.on('error', () => undefined); // the host's offer times out later
    await keep(text.slice(0, -1));
    if (!socket.destroyed) await once(socket.end('kept').resume(), 'close').catch(() => undefined);
  } finally {
    limit.removeEventListener('abort', giveUp);
    socket.destroy();
  }
}
