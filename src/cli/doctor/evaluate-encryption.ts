import type { Member } from '../../api/generated/member.ts';
import type { StoragePool } from '../../api/generated/storage-pool.ts';
import { good, warning, type Finding } from './finding.ts';
/** Names what is plain, once anything is encrypted. A cluster without any encryption is a valid choice. */
export function evaluateEncryption(
  members: readonly Member[],
  pools: readonly StoragePool[],
): readonly Finding[] {
  const parts = members.flatMap(({ metadata: { name }, status }) => {
    const { dataDirectory = 'Unknown', swap, cephDisks } = status?.encryption ?? {};
    const ofPools = pools.flatMap(({ metadata, status: { members: entries = [] } = {} }) =>
      entries
        .filter((entry) => entry.name === name)
        .map(({ encryption = 'Unknown' }) => ({ what: `pool ${metadata.name}`, state: encryption })),
    );
    return [
      { what: 'the data directory', state: dataDirectory },
      { what: 'swap', state: swap },
      { what: 'a Ceph disk', state: cephDisks },
      ...ofPools,
    ].map((part) => ({ ...part, name }));
  });
  if (parts.every(({ state }) => state !== 'Encrypted')) return [];
  const describe = (wanted: string): readonly string[] =>
    [
      ...Map.groupBy(
        parts.filter(({ state }) => state === wanted),
        ({ what }) => what,
      ),
    ].map(([what, found]) => `${what} on ${found.map(({ name }) => name).join(', ')}`);
  const help = 'see "Encrypt the hosts" in the manual';
  const findings = [
    ...describe('Plain').map((what) => warning('encryption', `${what} is not encrypted`, help)),
    ...describe('Unknown').map((what): Finding => ({
      subject: 'encryption',
      state: 'unknown',
      message: `not checked: ${what}`,
    })),
  ];
  return findings.length > 0
    ? findings
    : [good('encryption', 'all data directories, pools and swap are encrypted')];
}
