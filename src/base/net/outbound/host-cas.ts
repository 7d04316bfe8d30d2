import { readFile, stat } from 'node:fs/promises';
import { createSecureContext, getCACertificates, type SecureContext } from 'node:tls';

const debianBundle = '/etc/ssl/certs/ca-certificates.crt';
// Parsing the store takes tens of milliseconds.
const cached: { version?: number; context?: SecureContext } = {};

/** Trusts the host's store and NODE_EXTRA_CA_CERTS; Node's built-in list only on a host that has no store. */
export async function loadHostCas(): Promise<SecureContext> {
  const version = (await stat(debianBundle).catch(() => undefined))?.ctimeMs ?? 0;
  if (cached.context !== undefined && cached.version === version) return cached.context;
  // Node reads the store once per process. Reading the bundle too lets update-ca-certificates add a CA without a restart.
  const bundle = await readFile(debianBundle, 'utf8').catch(() => '');
  const store = [bundle, ...getCACertificates('system')].filter((pem) => pem !== '');
  const ca = [...(store.length > 0 ? store : getCACertificates('bundled')), ...getCACertificates('extra')];
  const context = createSecureContext({ ca });
  Object.assign(cached, { version, context });
  return context;
}
