import type { ClusterLink } from '../../../api/generated/cluster-link.ts';
import { linkTokenSecretName, type LinkType } from '../../../api/link/link.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { readKeyValues } from '../../../lxd/arguments/key-values.ts';

export interface CreateFlags {
  readonly token?: string;
  readonly authGroup: readonly string[];
  readonly remoteAddress: readonly string[];
  readonly description?: string;
  readonly expires?: string;
  readonly fingerprint?: string;
  readonly inbound?: boolean;
  readonly unidirectional?: boolean;
  readonly public?: boolean;
  readonly quiet?: boolean;
}

/** The API validates the other invalid combinations. */
export function buildLinkSpec(
  name: string,
  words: readonly string[],
  flags: CreateFlags,
): ClusterLink['spec'] {
  const { token, authGroup, remoteAddress } = flags;
  const type: LinkType =
    (['inbound', 'unidirectional', 'public'] as const).find((one) => flags[one]) ?? 'bidirectional';
  if (type === 'unidirectional' && token === undefined) {
    throw new UsageError(
      '--unidirectional needs --token: "muster cluster link create NAME --inbound" prints one in the other cluster',
    );
  }
  if (type === 'public' && remoteAddress.length === 0)
    throw new UsageError('--public needs --remote-address');
  return {
    type,
    description: flags.description,
    tokenExpiry: flags.expires,
    fingerprint: flags.fingerprint,
    ...(token === undefined ? {} : { tokenSecret: linkTokenSecretName(name).name }),
    ...(authGroup.length === 0 ? {} : { groups: [...authGroup] }),
    ...(remoteAddress.length === 0 ? {} : { addresses: remoteAddress.map(withPort) }),
    ...(words.length === 0 ? {} : { config: Object.fromEntries(readKeyValues(words)) }),
  };
}

function withPort(address: string): string {
  return /:\d+$/.test(address) ? address : `${address}:8443`;
}
