import { X509Certificate } from 'node:crypto';
import type { StatusCause } from '../../api/api-error.ts';
import { clusters } from '../../api/generated/resources.ts';
import type { HostGrant } from '../../api/instance/host-access.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import type { FetchTokenOptions } from '../../membership/client/fetch-token.ts';
import type { KeyCredential } from '../../membership/client/pre-shared-key.ts';
import { findPasswordProblem } from '../../membership/client/trust-password.ts';
import { findMaasKeyProblem, findMaasUrlProblem, type MaasServer } from '../host/maas/maas-server.ts';
import { UsageError } from '../../base/usage-error.ts';
import type { Preseed, PreseedCluster, PreseedMemberConfig, PreseedNetwork } from './preseed.ts';
import { readAddresses, readClientAddresses, withPort, type HostDefaults } from './addresses.ts';
import { replaceFanKeys } from './fan-keys.ts';
import { planGrants } from './plan-grants.ts';
import { requireReferencedResources, type NewHost } from './require-resources.ts';
import { withKeyErrorPath, withKeyErrorLocation, KeyError } from '../../lxd/key-error.ts';
import { describeCause } from '../shared/format-error.ts';
import { translatePreseed, trustPasswordKey, type TranslatedPreseedObject } from './translate.ts';

/** What `muster init` will do to this host. */
export type InitPlan = BootstrapPlan | JoinPlan;

export interface BootstrapPlan {
  readonly kind: 'bootstrap';
  readonly name: string;
  /** The new member's address, as `host:port`. */
  readonly address: string;
  /** Additional addresses for clients. */
  readonly clientAddresses: readonly string[];
  /** The password with which hosts can join. An empty one disables that. */
  readonly trustPassword?: string;
  /** The MAAS server that provides further hosts. */
  readonly maasServer?: MaasServer;
  /** This host's name in MAAS. */
  readonly maasMachine?: string;
  /** The objects to create or update, in order, once the cluster responds. */
  readonly objects: readonly KubernetesObject[];
  /** Appended to `spec.hostAccess` of the Cluster. */
  readonly grants?: readonly HostGrant[];
  /** For some objects, the patch to merge instead if the object already exists. */
  readonly patches?: ReadonlyMap<KubernetesObject, KubernetesObject>;
}

export interface JoinPlan {
  readonly kind: 'join';
  readonly by: FetchTokenOptions | KeyCredential | { readonly token: string };
  readonly address: string;
  readonly clientAddresses?: readonly string[];
  readonly memberConfig: readonly PreseedMemberConfig[];
}

export interface PlanOptions {
  /** Returns each object's validation errors. */
  readonly validate?: (objects: readonly KubernetesObject[]) => readonly (readonly StatusCause[])[];
  /** Receives each difference from what LXD would do. */
  readonly note?: (text: string) => void;
  /** The host to check references against. Undefined for a member, whose cluster may have objects beyond the preseed's. */
  readonly newHost?: NewHost | undefined;
}

/** Throws for everything that is wrong with the preseed, so that nothing fails once the host has been changed. */
export function planInit(
  preseed: Preseed,
  host: HostDefaults,
  { validate, newHost, note = () => undefined }: PlanOptions = {},
): InitPlan {
  const { cluster } = preseed;
  if (cluster !== undefined && isJoin(cluster)) {
    const unused = listUnusedByJoin(preseed);
    if (unused.length > 0)
      note(
        `a joining host takes its settings from the cluster, so these are not applied: ${unused.join(', ')}`,
      );
    return planJoin(cluster, host, readClientAddresses(preseed.config));
  }
  if (cluster !== undefined) checkBootstrap(cluster);
  const name = cluster?.serverName ?? host.name;
  return withKeyErrorLocation(preseed.source, () => {
    const addresses = readAddresses(preseed.config, host);
    const networks = preseed.networks.map((network, index) =>
      withKeyErrorPath(['networks', String(index)], () => withDefaults(replaceFanKeys(network, host), host)),
    );
    const translated = translatePreseed({ ...preseed, networks }, name, note);
    if (validate !== undefined)
      requireValid([...translated, ...translated.flatMap(asClusterPatch)], validate);
    const objects = translated.map(({ object }) => object);
    const plan = {
      kind: 'bootstrap' as const,
      name,
      ...addresses,
      objects,
      grants: [
        ...new Map(objects.flatMap(planGrants).map((grant) => [JSON.stringify(grant), grant])).values(),
      ],
      patches: listPatches(preseed, translated),
      ...readMaas(preseed.config),
    };
    const trustPassword = readTrustPassword(preseed.config, note);
    if (newHost !== undefined) requireReferencedResources(translated, newHost);
    return trustPassword === undefined ? plan : { ...plan, trustPassword };
  });
}

/** Returns the grants of an object in a form that can be validated. */
function asClusterPatch({ object, locate }: TranslatedPreseedObject): readonly TranslatedPreseedObject[] {
  const hostAccess = planGrants(object);
  const { apiVersion, kind } = clusters;
  const patch = { apiVersion, kind, metadata: { name: clusterName }, spec: { hostAccess } };
  return hostAccess.length === 0 ? [] : [{ object: patch, locate }];
}

function listPatches(
  { networks }: Preseed,
  translated: readonly TranslatedPreseedObject[],
): ReadonlyMap<KubernetesObject, KubernetesObject> {
  return new Map(
    translated.flatMap(({ object, locate }) => {
      const [section, index] = locate('');
      const network = section === 'networks' ? networks[Number(index)] : undefined;
      return network === undefined ? [] : [[object, withoutDefaults(object, network)] as const];
    }),
  );
}

function listUnusedByJoin({
  config,
  networks,
  storagePools,
  storageVolumes = [],
  profiles,
  projects,
  clusterGroups = [],
}: Preseed): readonly string[] {
  const sections = {
    networks,
    storage_pools: storagePools,
    storage_volumes: storageVolumes,
    profiles,
    projects,
    cluster_groups: clusterGroups,
  };
  return [
    ...Object.keys(config).filter((key) => key !== 'core.https_address'),
    ...Object.entries(sections).flatMap(([key, entries]) => (entries.length === 0 ? [] : [key])),
  ];
}

function requireValid(
  translated: readonly TranslatedPreseedObject[],
  validate: NonNullable<PlanOptions['validate']>,
): void {
  const causes = validate(translated.map(({ object }) => object));
  for (const [index, { object, locate }] of translated.entries()) {
    const [cause] = causes[index] ?? [];
    if (cause !== undefined)
      throw new KeyError(
        locate(cause.field ?? ''),
        `${object.kind} "${object.metadata.name}" is invalid: ${describeCause(cause)}`,
      );
  }
}

function readTrustPassword(
  { [trustPasswordKey]: password }: Preseed['config'],
  note: (text: string) => void,
): string | undefined {
  if (password === 'true') {
    note(`${trustPasswordKey} is "true", which LXD prints in place of the password; it is not applied`);
    return undefined;
  }
  const problem = password === undefined || password === '' ? undefined : findPasswordProblem(password);
  if (problem !== undefined)
    throw new KeyError(['config', trustPasswordKey], `${trustPasswordKey}: ${problem}`);
  return password;
}

function readMaas(config: Preseed['config']): Pick<BootstrapPlan, 'maasMachine' | 'maasServer'> {
  const { 'maas.api.url': url = '', 'maas.api.key': key = '', 'maas.machine': maasMachine = '' } = config;
  const own = maasMachine === '' ? {} : { maasMachine };
  if (url === '' && key === '') return own;
  const problem = findMaasUrlProblem(url) ?? findMaasKeyProblem(key);
  if (problem !== undefined)
    throw new UsageError(`preseed: config: maas.api.url and maas.api.key: ${problem}`);
  return { ...own, maasServer: { url, key } };
}

function isJoin({ clusterToken, clusterAddress, clusterPassword }: PreseedCluster): boolean {
  return [clusterToken, clusterAddress, clusterPassword].some((given) => given !== undefined);
}

/** Plans a join. As in LXD, the preseed's other sections are ignored, except for this host's client addresses. */
function planJoin(cluster: PreseedCluster, host: HostDefaults, clientAddresses: readonly string[]): JoinPlan {
  const { enabled, clusterToken, clusterPassword, serverAddress } = cluster;
  // LXD writes an empty value for a key that keeps its default.
  const memberConfig = cluster.memberConfig.filter(({ value }) => value !== '');
  if (!enabled) throw new UsageError('preseed: cluster.enabled must be true to join a cluster');
  const address = withPort(serverAddress ?? host.address, 'cluster.server_address');
  if (clusterToken !== undefined && clusterPassword !== undefined) {
    throw new UsageError('preseed: give cluster.cluster_token or cluster.cluster_password, not both');
  }
  // The token has everything that is needed, and its name overrides the file's.
  if (clusterToken !== undefined)
    return { kind: 'join', by: { token: clusterToken }, address, clientAddresses, memberConfig };
  if (clusterPassword === undefined) {
    throw new UsageError(
      'preseed: cluster.cluster_token is missing; a member prints one with "muster cluster add NAME"',
    );
  }
  return { kind: 'join', by: planPassword(cluster, clusterPassword), address, clientAddresses, memberConfig };
}

function planPassword(
  { serverName, clusterAddress, clusterCertificate }: PreseedCluster,
  password: string,
): FetchTokenOptions {
  if (serverName === undefined) {
    throw new UsageError('preseed: cluster.server_name is missing: the name of this member');
  }
  if (clusterAddress === undefined) {
    throw new UsageError('preseed: cluster.cluster_address is missing: the address of an existing member');
  }
  if (clusterCertificate === undefined) {
    throw new UsageError(
      'preseed: cluster.cluster_certificate is missing: it verifies the cluster before the password is ' +
        'sent; use cluster.crt from the data directory of any member',
    );
  }
  return {
    name: serverName,
    addressOfMember: withPort(clusterAddress, 'cluster.cluster_address'),
    fingerprint: readFingerprint(clusterCertificate),
    password,
  };
}

function readFingerprint(pem: string): string {
  try {
    return new X509Certificate(pem).fingerprint256.replaceAll(':', '').toLowerCase();
  } catch {
    throw new UsageError('preseed: cluster.cluster_certificate must be a PEM-encoded X.509 certificate');
  }
}

function checkBootstrap({ enabled, serverName, serverAddress, memberConfig }: PreseedCluster): void {
  if (enabled && serverName === undefined) {
    throw new UsageError('preseed: cluster.server_name is missing: the name of this member');
  }
  if (!enabled && serverName !== undefined) {
    throw new UsageError('preseed: cluster.server_name must be empty unless cluster.enabled is true');
  }
  if (serverAddress !== undefined) {
    throw new UsageError(
      'preseed: cluster.server_address is only for joining; for the first member, set cluster.https_address in config',
    );
  }
  if (memberConfig.length > 0) {
    throw new UsageError(
      'preseed: cluster.member_config is only for joining; put the settings in the pool or network itself',
    );
  }
}

/** For keys that the preseed omits, adds LXD's defaults for a new bridge, or the existing values of `musterbr0`. */
function withDefaults(network: PreseedNetwork, { hasIpv6 }: HostDefaults): PreseedNetwork {
  const { name, type, config } = network;
  if (name === 'musterbr0') {
    const isFixed = config['ipv4.address']?.includes('/') === true;
    return isFixed ? { ...network, config: { 'ipv4.nat': 'true', ...config } } : network;
  }
  const getsIpv6 =
    hasIpv6 === true && type === 'bridge' && (config['bridge.mode'] ?? 'standard') === 'standard';
  return getsIpv6 ? { ...network, config: { 'ipv6.address': 'auto', ...config } } : network;
}

/** Returns the Network without those defaults. As in LXD, an existing one keeps the settings that the preseed omits. */
function withoutDefaults(object: KubernetesObject, { config }: PreseedNetwork): KubernetesObject {
  const unless = (key: string, field: string): object =>
    Object.hasOwn(config, key) ? {} : { [field]: null };
  const ipv6 = { ...unless('ipv6.nat', 'nat'), ...unless('ipv6.address', 'address') };
  return patchSpec(object, { spec: { ipv4: unless('ipv4.nat', 'nat'), ipv6 } });
}
