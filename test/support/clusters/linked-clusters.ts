import assert from 'node:assert/strict';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { describeHub, describeNetwork } from '../../../scripts/lab/spec.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { findCondition } from '../../../src/api/conditions.ts';
import type { ClusterLink } from '../../../src/api/generated/cluster-link.ts';
import { clusterLinks } from '../../../src/api/generated/resources.ts';
import { buildLinkTokenSecret, readLinkTokenSecret } from '../../../src/api/link/link-secrets.ts';
import { linkTokenSecretName } from '../../../src/api/link/link.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { useTestCluster, type TestCluster, type TestClusterOptions } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { createKey, putKey } from './pre-shared-keys.ts';

const { signal } = new AbortController();

export interface LinkedClusters {
  /** Has the link `b`. */
  readonly a: TestCluster;
  /** Has the link `a`. */
  readonly b: TestCluster;
}

export interface LinkedSide extends TestClusterOptions {
  /** In which the other cluster is here. What they may do is for the test to bind. */
  readonly groups?: readonly string[];
}

export interface LinkedClustersOptions {
  readonly a: LinkedSide;
  readonly b: LinkedSide;
  /** False: they reach each other, and no more. */
  readonly isLinked?: boolean;
  /** The link forms with a pre-shared key instead of a token. */
  readonly hasKey?: true;
}

/** Registers mocha's hooks for two real clusters that reach each other, with a bidirectional link that is active. */
export function useLinkedClusters(options: LinkedClustersOptions): () => LinkedClusters {
  const a = useTestCluster(options.a);
  const b = useTestCluster(options.b);
  before(async () => {
    await wireClusters(a(), b());
    if (options.isLinked === false) return;
    await using apiOfA = a().openApi(1);
    await using apiOfB = b().openApi(1);
    const endOfA = { api: apiOfA, name: 'b', spec: { groups: [...(options.a.groups ?? [])] } };
    const endOfB = { api: apiOfB, name: 'a', spec: { groups: [...(options.b.groups ?? [])] } };
    if (options.hasKey === undefined) {
      await linkClusters(endOfA, endOfB);
      return;
    }
    const key = createKey();
    await Promise.all([
      declareLink(endOfA, key, [b().lab.member(1).address]),
      declareLink(endOfB, key, [a().lab.member(1).address]),
    ]);
    for (const end of [endOfA, endOfB]) await waitForLink(end, 'Active');
  });
  return () => ({ a: a(), b: b() });
}

/** Joins the wires of two labs. `ip -n HUB link set other down` in the hub of either cuts them apart. */
export async function wireClusters(a: TestCluster, b: TestCluster): Promise<void> {
  const ip = (line: string) => runCommand('ip', line.split(' '));
  const hubOfA = describeHub(a.lab.spec);
  const hubOfB = describeHub(b.lab.spec);
  await ip(`-n ${hubOfA.namespace} link add other type veth peer name other netns ${hubOfB.namespace}`);
  for (const { namespace, bridge } of [hubOfA, hubOfB]) {
    await ip(`-n ${namespace} link set other master ${bridge}`);
    // Or the machine would answer for its address in one lab by its link to the other.
    for (const port of ['host', 'other'])
      await ip(`-n ${namespace} link set ${port} up type bridge_slave isolated on`);
  }
  await routeTo(a, b);
  await routeTo(b, a);
}

/** To be done again for members that are added. */
export async function routeTo(from: TestCluster, to: TestCluster): Promise<void> {
  for (const { namespace } of await from.lab.listMembers()) {
    await runCommand('ip', [
      '-n',
      namespace,
      'route',
      'replace',
      `${describeNetwork(to.lab.spec)}.0/24`,
      'dev',
      'eth0',
    ]);
  }
}

export interface LinkEnd {
  readonly api: ClusterApi;
  /** What this side calls the other. */
  readonly name: string;
  readonly spec?: ClusterLink['spec'];
}

/** Answers when both sides are ready. */
export async function linkClusters(issuer: LinkEnd, taker: LinkEnd): Promise<void> {
  await takeLinkToken(taker, await issueLinkToken(issuer));
  for (const end of [taker, issuer]) await waitForLink(end, 'Active', 'Accepted');
}

export async function issueLinkToken(end: LinkEnd): Promise<string> {
  await createLink(end);
  await waitForLink(end, 'TokenIssued');
  const token = readLinkTokenSecret(await end.api.get(secrets, linkTokenSecretName(end.name), signal));
  assert(token !== undefined);
  return token;
}

export async function takeLinkToken(end: LinkEnd, token: string): Promise<void> {
  const link = await createLink({
    ...end,
    spec: { ...end.spec, tokenSecret: linkTokenSecretName(end.name).name },
  });
  await end.api.apply(
    secrets,
    buildLinkTokenSecret(link, token),
    { fieldManager: 'test', isForced: true },
    signal,
  );
}

/** Creates the link, and then the Secret `psk-NAME` with its pre-shared key. */
export async function declareLink(end: LinkEnd, key: string, addresses?: readonly string[]): Promise<void> {
  const preSharedKeySecret = `psk-${end.name}`;
  const where = addresses && { addresses: [...addresses] };
  await createLink({ ...end, spec: { ...end.spec, ...where, preSharedKeySecret } });
  await putKey(end.api, preSharedKeySecret, key);
}

export function createLink({ api, name, spec = {} }: LinkEnd): Promise<ClusterLink> {
  const { apiVersion, kind } = clusterLinks;
  return api.create(clusterLinks, { apiVersion, kind, metadata: { name }, spec }, signal);
}

/** Until its condition Ready has one of the reasons. */
export async function waitForLink(
  { api, name }: LinkEnd,
  ...reasons: readonly string[]
): Promise<ClusterLink> {
  return eventually(`link ${name} to be ${reasons.join(' or ')}`, 60_000, async () => {
    const link = await api.get(clusterLinks, { name }, signal);
    assert(
      link !== undefined && reasons.includes(findCondition(link.status, 'Ready')?.reason ?? ''),
      JSON.stringify(link?.status),
    );
    return link;
  });
}
