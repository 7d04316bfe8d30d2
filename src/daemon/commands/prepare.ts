import { findMemberAddressProblem } from '../../api/cluster/member-address.ts';
import { refuseLockedDataDir } from '../../base/encryption/explain-lock.ts';
import { findNonRootUserProblem } from '../../base/find-non-root-user-problem.ts';
import type { DriverFamily } from '../../hostagent/host/host.ts';
import { listLocalSubnets } from '../../membership/addresses/read-address-facts.ts';
import { isWildcard, requireAddress } from '../../membership/client/address.ts';
import { readConfig, type MemberConfig } from '../../membership/files/config.ts';
import { createDataDir, describeDataDir, type DataDir } from '../../membership/files/data-dir.ts';
import { findForeignEntry } from '../data-dir-entries.ts';
import { requireSupportedVersion } from '../data-dir-version.ts';
import { lockDataDir } from '../../membership/files/lock.ts';
import { OperatorError } from '../../base/operator-error.ts';

export interface PrepareFlags {
  readonly dataDir: string;
  readonly drivers?: DriverFamily;
  readonly address: string;
  readonly listen?: string;
  /** Additional addresses for clients. */
  readonly clientAddress?: readonly string[];
}

/** Converts the listen flags to fields of the member's configuration. */
export function listenFlagsToConfig({
  listen,
  clientAddress = [],
}: PrepareFlags): Pick<MemberConfig, 'clientAddresses' | 'listen'> {
  return {
    ...(listen === undefined ? {} : { listen }),
    ...(clientAddress.length === 0 ? {} : { clientAddresses: clientAddress }),
  };
}

/** Whether the host may still have instances. False for a new cluster, where leftover state can only conflict. */
export interface PrepareOptions {
  readonly mayHoldInstances: boolean;
}

/** Checks that a new member may be created here, then calls `make` to write it. Holds the data directory's lock meanwhile. */
export async function prepareMember(
  { dataDir: directory, drivers = 'real', address }: PrepareFlags,
  options: PrepareOptions,
  make: (dataDir: DataDir) => Promise<void>,
): Promise<void> {
  const userProblem = drivers === 'real' ? findNonRootUserProblem('musterd') : undefined;
  if (userProblem !== undefined) throw new OperatorError(userProblem);
  if (isWildcard(requireAddress(address).host)) {
    throw new OperatorError(
      `other members cannot connect to ${address}; give this host's own address, and use --listen for the wildcard`,
    );
  }
  const addressProblem = findMemberAddressProblem(address, { others: [], subnets: listLocalSubnets() });
  if (addressProblem !== undefined) throw new OperatorError(addressProblem);
  const dataDir = describeDataDir(directory);
  await refuseLockedDataDir(dataDir.root);
  await createDataDir(dataDir);
  await using _lock = await lockDataDir(dataDir);
  await requireSupportedVersion(dataDir);
  await refuseUsedDirectory(dataDir, options);
  await make(dataDir);
}

async function refuseUsedDirectory(dataDir: DataDir, options: PrepareOptions): Promise<void> {
  const { root } = dataDir;
  const existing = await readConfig(dataDir);
  if (existing !== undefined) {
    throw new OperatorError(
      `${root} already contains the member ${existing.name} of cluster ${existing.clusterId}; start it ` +
        `with "musterd run --data-dir ${root}", or choose another directory`,
    );
  }
  const foreign = await findForeignEntry(dataDir, options);
  if (foreign === undefined) return;
  throw new OperatorError(`${root} is not empty (it contains ${foreign}); choose an empty directory`);
}
