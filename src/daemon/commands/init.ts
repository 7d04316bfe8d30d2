import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import { systemClock } from '../../base/clock.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { requireAddress } from '../../membership/client/address.ts';
import { findNameProblem } from '../../api/cluster/member-name.ts';
import type { DataDir } from '../../membership/files/data-dir.ts';
import { writeMemberFiles } from '../../membership/files/write-member.ts';
import { createAuthority, signMemberCertificate } from '../../membership/pki/certificates.ts';
import { createPrivateKeyPem, publicKeyPemOf } from '../../membership/pki/keys.ts';
import { printProgress } from '../print-progress.ts';
import { listenFlagsToConfig, prepareMember, type PrepareFlags } from './prepare.ts';

export interface InitFlags extends PrepareFlags {
  readonly name: string;
  /** The location of the pool "local", if it is not in the data directory. */
  readonly poolSource?: string;
  readonly poolSpec?: StoragePoolSpec;
}

// The member that bootstraps a dqlite cluster always has this id.
const firstNodeId = '1';

/** Creates the first member of a new cluster. */
export async function initMember(flags: InitFlags): Promise<void> {
  const problem = findNameProblem(flags.name);
  if (problem !== undefined) throw new OperatorError(problem);
  if (flags.poolSource !== undefined && flags.poolSpec === undefined && !existsSync(flags.poolSource))
    throw new OperatorError(`${flags.poolSource} does not exist; mount its disk, or create the directory`);
  await prepareMember(flags, { mayHoldInstances: false }, (dataDir) => createFirstMember(dataDir, flags));
}

async function createFirstMember(dataDir: DataDir, flags: InitFlags): Promise<void> {
  const { name, address, poolSource, poolSpec } = flags;
  const clusterId = randomUUID();
  const nowMs = systemClock.now();
  const authorityKey = createPrivateKeyPem();
  const authority = { keyPem: authorityKey, certPem: await createAuthority(clusterId, authorityKey, nowMs) };
  const keyPem = createPrivateKeyPem();
  const request = { name, hosts: [requireAddress(address).host], publicKeyPem: publicKeyPemOf(keyPem) };
  const certPem = await signMemberCertificate(authority, request, nowMs);
  const config = {
    clusterId,
    id: firstNodeId,
    name,
    address,
    isNewCluster: true as const,
    ...listenFlagsToConfig(flags),
    ...(poolSource === undefined ? {} : { poolSource }),
    ...(poolSpec === undefined ? {} : { poolSpec }),
  };
  await writeMemberFiles(dataDir, { config, authority, member: { certPem, keyPem } }, systemClock);
  printProgress(`created cluster ${clusterId} with the member ${name} in ${dataDir.root}`);
  printProgress(`kubectl --kubeconfig ${dataDir.adminKubeconfig} reaches it once it runs`);
}
