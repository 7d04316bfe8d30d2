import { readFile } from 'node:fs/promises';
import type { Clock } from '../../base/clock.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import type { DataDir } from './data-dir.ts';
import { replaceFile } from '../../base/replace-file.ts';
import { signControllerCertificate } from '../pki/certificates.ts';
import { publicKeyPemOf } from '../pki/keys.ts';

/** Creates the controller certificate if it is missing, as it is on members from the first release. */
export async function ensureControllerCertificate(
  dataDir: DataDir,
  name: string,
  clock: Clock,
): Promise<void> {
  if (await isAccessible(dataDir.controllerCert)) return;
  const files = [dataDir.clusterCert, dataDir.clusterKey, dataDir.memberKey];
  // `readIdentity` runs next, and reports the missing file.
  if (!(await Promise.all(files.map((file) => isAccessible(file)))).every(Boolean)) return;
  const [certPem = '', keyPem = '', memberKeyPem = ''] = await Promise.all(
    files.map((file) => readFile(file, 'utf8')),
  );
  const request = { name, publicKeyPem: publicKeyPemOf(memberKeyPem) };
  const signed = await signControllerCertificate({ certPem, keyPem }, request, clock.now());
  await replaceFile(dataDir.controllerCert, signed, 0o644);
}
