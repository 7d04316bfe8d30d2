import type { Clock } from '../../base/clock.ts';
import { requireAddress } from '../client/address.ts';
import { writeConfig, type MemberConfig } from '../files/config.ts';
import type { DataDir } from '../files/data-dir.ts';
import { reissueMemberCertificates } from '../files/reissue-member-certificates.ts';
import type { MemberIdentity } from '../files/member-identity.ts';

/**
 * Reissues the member's certificates for its new name, with the same key, and updates the config. The config is written
 * last: after a crash before that, the next start finds the new name in the store and repeats this.
 */
export async function applyNewMemberName(
  dataDir: DataDir,
  {
    config,
    identity,
    name,
  }: { readonly config: MemberConfig; readonly identity: MemberIdentity; readonly name: string },
  clock: Clock,
): Promise<MemberConfig> {
  const { host } = requireAddress(config.address);
  await reissueMemberCertificates(dataDir, identity, { name, hosts: [host] }, clock);
  const { isNewCluster: _founded, ...settled } = config;
  const renamed = { ...settled, name };
  await writeConfig(dataDir, renamed);
  return renamed;
}
