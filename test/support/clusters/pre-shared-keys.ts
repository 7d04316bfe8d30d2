import { randomBytes } from 'node:crypto';
import { secrets } from '../../../src/api/builtin.ts';
import { encodeSecretText } from '../../../src/api/formats/secret-text.ts';
import { members } from '../../../src/api/generated/resources.ts';
import { systemNamespace } from '../../../src/api/names.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import type { TestCluster } from '../cluster.ts';

const { signal } = new AbortController();
const applying = { fieldManager: 'test', isForced: true };

export function createKey(): string {
  return randomBytes(32).toString('hex');
}

/** Creates or changes a Secret, with a final newline as in a key file. */
export async function putKey(api: ClusterApi, name: string, key: string): Promise<void> {
  const metadata = { namespace: systemNamespace, name };
  const data = { key: encodeSecretText(`${key}\n`) };
  await api.apply(secrets, { apiVersion: 'v1', kind: 'Secret', metadata, data }, applying, signal);
}

export async function declareMember(
  api: ClusterApi,
  { name, address }: { readonly name: string; readonly address: string },
  preSharedKeySecret = `psk-${name}`,
): Promise<void> {
  const { apiVersion, kind } = members;
  const member = { apiVersion, kind, metadata: { name }, spec: { address, preSharedKeySecret } };
  await api.apply(members, member, applying, signal);
}

/** Declares a member with a new key, and lets its host join through the first member. */
export async function joinWithKey(cluster: TestCluster, index: number): Promise<void> {
  const { lab } = cluster;
  const joiner = lab.member(index);
  const key = createKey();
  await using api = cluster.openApi(1);
  await putKey(api, `psk-${joiner.name}`, key);
  await declareMember(api, joiner);
  await lab.addWithKey(joiner, lab.member(1), key);
}
