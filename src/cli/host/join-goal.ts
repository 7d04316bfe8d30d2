import { secrets } from '../../api/builtin.ts';
import { isMemberFailing, isMemberIn, memberStateOf } from '../../api/cluster/member-state.ts';
import { encodeJoinToken } from '../../api/formats/join-token.ts';
import { members } from '../../api/generated/resources.ts';
import { systemClock } from '../../base/clock.ts';
import { fetchSigningAuthority } from '../../membership/client/fetch-authorities.ts';
import { issueJoinToken } from '../../membership/client/issue-join-token.ts';
import { nameJoinTokenSecret } from '../../membership/client/join-token-secret.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import type { ProvisioningGoal } from './provision-host.ts';
import { buildUserData } from './build-user-data.ts';
import { deleteRecord, type HostRecord } from './host-record.ts';
import type { Installation } from './read-installation.ts';

export function createJoinGoal(
  connection: ClusterConnection,
  host: HostRecord,
  installation: Installation,
): ProvisioningGoal {
  const { clusterApi, endpoint, signal } = connection;
  const getMember = () => clusterApi.get(members, { name: host.name }, signal);
  return {
    async buildUserData() {
      const caPem = await fetchSigningAuthority(endpoint, systemClock, signal);
      const token = await issueJoinToken({ clusterApi, caPem, clock: systemClock }, host.name, signal);
      return buildUserData(installation, { token: encodeJoinToken(token) });
    },
    async findMissing() {
      const member = await getMember();
      if (member === undefined) return '';
      const isMissing = isMemberFailing(member) || isMemberIn(member, 'Pending', 'Leaving');
      return isMissing ? `it has joined, and is ${memberStateOf(member).state}` : undefined;
    },
    isUnderway: async () => (await getMember()) !== undefined,
    forget: () => forgetHost(connection, host),
  };
}

/** Also deletes the join token, because the user data that contains it may be stored elsewhere. */
export async function forgetHost(connection: ClusterConnection, host: HostRecord): Promise<void> {
  await connection.clusterApi.delete(secrets, nameJoinTokenSecret(host.name), {}, connection.signal);
  await deleteRecord(connection, host);
}
