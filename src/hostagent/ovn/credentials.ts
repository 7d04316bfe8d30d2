import { createHash, createPublicKey, generateKeyPairSync } from 'node:crypto';
import { join } from 'node:path';
import type { OvnCredentials } from '../../api/network/ovn.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { readText } from '../exec/read-text.ts';

/** Credentials as files. */
export interface TlsFiles {
  /** The paths of the key, the certificate and the CA. */
  readonly paths: readonly [string, string, string];
  /** The corresponding arguments for any OVN program. */
  readonly args: readonly string[];
  readonly digest: string;
}

/** The key is generated here and never leaves the host. The controllers sign its public half. */
export async function ensureOwnKey(directory: string): Promise<{ keyPem: string; publicKeyPem: string }> {
  const path = join(directory, 'member.key');
  let keyPem = await readText(path);
  if (keyPem === '') {
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'prime256v1' });
    keyPem = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString();
    await replaceFile(path, keyPem);
  }
  return { keyPem, publicKeyPem: createPublicKey(keyPem).export({ type: 'spki', format: 'pem' }).toString() };
}

export async function ensureTlsFiles(
  directory: string,
  { keyPem, certPem, caPem }: OvnCredentials,
): Promise<TlsFiles> {
  const keep = async (name: string, text: string): Promise<string> => {
    const path = join(directory, name);
    if ((await readText(path)) !== text) await replaceFile(path, text);
    return path;
  };
  const paths = [
    await keep('tls.key', keyPem),
    await keep('tls.crt', certPem),
    await keep('ca.crt', caPem),
  ] as const;
  return {
    paths,
    args: [`--private-key=${paths[0]}`, `--certificate=${paths[1]}`, `--ca-cert=${paths[2]}`],
    digest: createHash('sha256').update(certPem).update(caPem).digest('hex').slice(0, 16),
  };
}
