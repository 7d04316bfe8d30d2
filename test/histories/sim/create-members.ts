import { mkdirSync, writeFileSync } from 'node:fs';
import path from 'node:path';

import { systemClock } from '../../../src/base/clock.ts';
import type { Peer } from '../../../src/consensus/membership/membership.ts';
import { readKubeconfigDocument } from '../../../src/membership/client/read-kubeconfig-document.ts';
import { withMemberContexts } from '../../../src/membership/client/member-contexts.ts';
import { describeDataDir } from '../../../src/membership/files/data-dir.ts';
import { readIdentity } from '../../../src/membership/files/member-identity.ts';
import { writeMemberFiles } from '../../../src/membership/files/write-member.ts';
import {
  createAuthority,
  signMemberCertificate,
  type KeyedCertificate,
} from '../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../../../src/membership/pki/keys.ts';
import { members } from '../world.ts';
import { addressOf } from './machine.ts';

const clusterId = '00000000-0000-4000-8000-000000000000';

export async function createClusterAuthority(): Promise<KeyedCertificate> {
  const keyPem = createPrivateKeyPem();
  return { keyPem, certPem: await createAuthority(clusterId, keyPem, Date.now()) };
}

/** Writes the data directories that `musterd init` and `join` would, and a kubeconfig with all members. IDs begin with `firstId`. */
export async function createMembers(
  directory: string,
  authority: KeyedCertificate,
  firstId: number,
): Promise<readonly Peer[]> {
  const peers: Peer[] = [];
  for (const name of members) {
    const dataDir = describeDataDir(path.join(directory, name));
    const address = addressOf(name);
    const keyPem = createPrivateKeyPem();
    const request = { name, hosts: [address.replace(/:.*/, '')], publicKeyPem: publicKeyPemOf(keyPem) };
    const member = { keyPem, certPem: await signMemberCertificate(authority, request, Date.now()) };
    const id = `${firstId + peers.length}`;
    mkdirSync(dataDir.root, { recursive: true });
    await writeMemberFiles(
      dataDir,
      { config: { clusterId, id, name, address }, authority, member },
      systemClock,
    );
    // No check reads the audit log, and writing it takes a good part of the time.
    writeFileSync(
      path.join(dataDir.root, 'audit-policy.yaml'),
      '{ apiVersion: audit.k8s.io/v1, kind: Policy, rules: [{ level: None }] }',
    );
    peers.push({
      id,
      name,
      address,
      publicKeySha256: (await readIdentity(dataDir)).publicKeySha256,
      failureDomain: 0,
    });
  }
  const servers = peers.map(({ name, address }) => ({
    name,
    server: `https://${address}`,
    memberServer: `https://${address}`,
  }));
  const own = readKubeconfigDocument(describeDataDir(path.join(directory, 'n1')).adminKubeconfig);
  writeFileSync(
    path.join(directory, 'kubeconfig'),
    JSON.stringify(withMemberContexts(own, { members: servers, virtualServer: undefined })),
  );
  return peers;
}
