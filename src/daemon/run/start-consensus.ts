import { readFile } from 'node:fs/promises';
import type { Member } from '../../api/generated/member.ts';
import { members } from '../../api/generated/resources.ts';
import { viewStore } from '../../apiserver/admission/store-view.ts';
import { eventPrefix, prefixOf } from '../../apiserver/registry/storage-key.ts';
import { decodeStoredJson } from '../../apiserver/schema/decode-json.ts';
import type { Consensus } from '../../consensus/consensus.ts';
import { startConsensus } from '../../consensus/member-consensus.ts';
import { isConsensusError } from '../../consensus/consensus-error.ts';
import { describeError } from '../../base/describe-error.ts';
import type { RoleSource } from '../../consensus/membership/assigned-roles.ts';
import { writeConfig } from '../../membership/files/config.ts';
import { OperatorError } from '../../base/operator-error.ts';
import { chooseTiming } from './choose-timing.ts';
import type { MemberContext } from './member-context.ts';
import { chooseListenAddress } from '../../membership/addresses/choose-listen-address.ts';

// Still written on a full disk: Members, on which the leader bases its decisions, and Events, which report the problem.
const keptPrefixes = { vital: [prefixOf(members)], telling: [eventPrefix] };
const assignedRoles: RoleSource = {
  prefix: prefixOf(members),
  decode: (value) => (decodeStoredJson(value) as Member).spec.roles ?? [], // validated when written
};

/** Starts this member's database replica, or throws an error that explains why it cannot start. */
export async function openConsensus(context: MemberContext): Promise<Consensus> {
  const { dataDir, config, identity, paths, clock, logger } = context;
  const { isNewCluster = false, ...settled } = config;
  const { id, name, address } = config;
  const { publicKeySha256, member } = identity;
  try {
    const consensus = await startConsensus({
      dataDir: dataDir.root,
      self: { id, name, address, publicKeySha256, failureDomain: 0 },
      tls: member,
      listen: chooseListenAddress(config),
      initialPeers: [],
      bootstrap: isNewCluster,
      helperPath: paths.helper,
      keptPrefixes,
      assignedRoles,
      readRole: (store, other) => viewStore(store).get(members, { name: other })?.status?.databaseRole,
      timing: chooseTiming(config.timing, await readFile('/proc/cpuinfo', 'utf8')),
      clock,
      logger: logger.child({ part: 'consensus' }),
    });
    // The cluster is bootstrapped. From now on an empty database means data loss, and must not bootstrap another cluster.
    if (isNewCluster) await writeConfig(dataDir, settled);
    return consensus;
  } catch (error) {
    if (!isConsensusError(error)) throw error;
    throw new OperatorError(`member ${name} cannot start: ${explain(describeError(error))}`);
  }
}

function explain(text: string): string {
  const plain = text.replaceAll(/\[(Closed|Timeout|NoQuorum)\] /g, '');
  if (text.includes('EADDRNOTAVAIL'))
    return `${plain} (this host does not have that address; if it has a new one, run "muster cluster set NAME cluster.https_address NEW" on another member, and then "musterd cluster edit" here)`;
  return text.includes('EADDRINUSE')
    ? `${plain} (the address is in use; stop the program that uses it, or change --listen)`
    : plain;
}
