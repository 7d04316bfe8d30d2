import { rm } from 'node:fs/promises';
import { dump } from 'js-yaml';
import { encodeSecretText } from '../../api/formats/secret-text.ts';
import { mastersGroup } from '../../api/names.ts';
import type { Clock } from '../../base/clock.ts';
import { writeRotationFile } from '../authority/rotation-file.ts';
import type { UnfinishedRotation } from '../authority/rotation-record.ts';
import { createCurrentCaHolder, caStateInRotation } from '../authority/current-ca-holder.ts';
import { writeConfig, type MemberConfig } from './config.ts';
import { listMemberFiles, type DataDir } from './data-dir.ts';
import {
  signClientCertificate,
  signControllerCertificate,
  type KeyedCertificate,
} from '../pki/certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../pki/keys.ts';
import { replaceFile } from '../../base/replace-file.ts';

export interface NewMember {
  readonly config: MemberConfig;
  readonly authority: KeyedCertificate;
  readonly member: KeyedCertificate;
  /** The CA rotation in progress when the member joins. */
  readonly exchange?: UnfinishedRotation;
}

interface AdminKubeconfig {
  /** `host:port` of the member. */
  readonly address: string;
  readonly caPem: string;
  readonly admin: KeyedCertificate;
}

/**
 * Writes a new member's files. The config file marks the directory as a member and is written last, so init and join can be
 * repeated after a crash.
 */
export async function writeMemberFiles(dataDir: DataDir, newMember: NewMember, clock: Clock): Promise<void> {
  const { config, authority, member, exchange } = newMember;
  const trusted =
    exchange === undefined ? [authority.certPem] : createCurrentCaHolder(caStateInRotation(exchange)).trusted;
  await replaceFile(dataDir.clusterCert, authority.certPem, 0o644);
  await replaceFile(dataDir.clusterKey, authority.keyPem, 0o600);
  if (exchange !== undefined) await writeRotationFile(dataDir, exchange);
  await replaceFile(dataDir.memberKey, member.keyPem, 0o600);
  await replaceFile(dataDir.memberCert, member.certPem, 0o644);
  const request = { name: config.name, publicKeyPem: publicKeyPemOf(member.keyPem) };
  const controllerCert = await signControllerCertificate(authority, request, clock.now());
  await replaceFile(dataDir.controllerCert, controllerCert, 0o644);
  const kubeconfig = formatKubeconfig({
    address: config.address,
    caPem: trusted.join(''),
    admin: await createAdmin(authority, clock),
  });
  await replaceFile(dataDir.adminKubeconfig, kubeconfig, 0o600);
  await writeConfig(dataDir, config);
}

/** Removes the files that a failed init or join wrote. Keeps the member's key, the lock and the user's own files. */
export async function removeMemberFiles(dataDir: DataDir): Promise<void> {
  const { adminKubeconfig, peers, memberKey } = dataDir;
  const made = [...listMemberFiles(dataDir), adminKubeconfig, peers].filter((file) => file !== memberKey);
  for (const file of made) await rm(file, { force: true });
}

async function createAdmin(authority: KeyedCertificate, clock: Clock): Promise<KeyedCertificate> {
  const keyPem = createPrivateKeyPem();
  const request = { user: 'admin', groups: [mastersGroup], publicKeyPem: publicKeyPemOf(keyPem) };
  return { keyPem, certPem: await signClientCertificate(authority, request, clock.now()) };
}

/** A file for `kubectl --kubeconfig`. It holds a private key. */
function formatKubeconfig({ address, caPem, admin }: AdminKubeconfig): string {
  return dump({
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      {
        name: 'muster',
        cluster: { server: `https://${address}`, 'certificate-authority-data': encodeSecretText(caPem) },
      },
    ],
    users: [
      {
        name: 'admin',
        user: {
          'client-certificate-data': encodeSecretText(admin.certPem),
          'client-key-data': encodeSecretText(admin.keyPem),
        },
      },
    ],
    contexts: [{ name: 'muster', context: { cluster: 'muster', user: 'admin', namespace: 'default' } }],
    'current-context': 'muster',
  });
}
