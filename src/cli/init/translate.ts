import { namespaces } from '../../api/builtin.ts';
import type { Network } from '../../api/generated/network.ts';
import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import {
  clusterGroups,
  clusters,
  networks,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName, defaultNamespace } from '../../api/names.ts';
import type { Resource } from '../../api/resource.ts';
import { settingRules } from '../../lxd/cluster-settings.ts';
import { describeParentNetwork, nameParentNetwork } from '../../lxd/describe-parent-network.ts';
import { groupForm } from '../../lxd/forms/cluster-forms.ts';
import { profileForm } from '../../lxd/forms/instance-forms.ts';
import {
  findLxdKeyOfField,
  translateDescriptionAndConfig,
  type LxdBody,
  type LxdForm,
  type TranslationContext,
} from '../../lxd/forms/lxd-form.ts';
import { networkForm } from '../../lxd/forms/network-forms.ts';
import { projectForm } from '../../lxd/forms/project-form.ts';
import { findManagedParent, sanitizeName } from '../../lxd/forms/site-naming.ts';
import { poolForm, volumeForm } from '../../lxd/forms/storage-forms.ts';
import { withKeyErrorPath, KeyError, type KeyPath } from '../../lxd/key-error.ts';
import type { LxdConfigMap } from '../../lxd/lxd-objects.ts';
import type { NamedKind } from '../../lxd/map-name.ts';
import { proxyKeys, translateProxyKeys } from '../../lxd/proxy-keys.ts';
import type { Preseed } from './preseed.ts';

export const trustPasswordKey = 'core.trust_password';
/** These keys are not part of the Cluster: addresses belong to the member, and the password and MAAS server are Secrets. */
const plannedKeys =
  /^((cluster|core)\.https_address|core\.trust_password|maas\.(api\.url|api\.key|machine))$/;

/** An object of a preseed. */
export interface TranslatedPreseedObject {
  readonly object: KubernetesObject & { readonly spec?: object };
  /** Returns the key of the preseed that a field of the object came from. */
  readonly locate: (field: string) => KeyPath;
}

interface Entry extends LxdBody {
  readonly name: string;
  readonly project?: string | undefined;
}

interface Section<Spec> {
  readonly key: string;
  readonly kind: NamedKind;
  readonly resource: Resource<KubernetesObject>;
  readonly form: LxdForm<Spec>;
  readonly empty: Spec;
}

const poolSection: Section<StoragePoolSpec> = {
  key: 'storage_pools',
  kind: 'pool',
  resource: storagePools,
  form: poolForm,
  empty: { driver: 'dir' },
};
const networkSection: Section<Network['spec']> = {
  key: 'networks',
  kind: 'network',
  resource: networks,
  empty: { type: 'bridge' },
  form: networkForm,
};
const groupSection = {
  key: 'cluster_groups',
  kind: 'group',
  resource: clusterGroups,
  form: groupForm,
  empty: {},
} as const;
const projectSection = {
  key: 'projects',
  kind: 'project',
  resource: namespaces,
  form: projectForm,
  empty: {},
} as const;
const volumeSection = {
  key: 'storage_volumes',
  kind: 'volume',
  resource: storageVolumes,
  form: volumeForm,
  empty: { pool: '' },
} as const;
const profileSection = {
  key: 'profiles',
  kind: 'profile',
  resource: profiles,
  form: profileForm,
  empty: {},
} as const;

/**
 * Returns the objects of a preseed in the order of their creation. Every new cluster has the pool `local`, the network
 * `musterbr0` and the profile `default`; a preseed that names them changes them. Throws a `KeyError`.
 */
export function translatePreseed(
  preseed: Preseed,
  member: string,
  note: TranslationContext['note'],
): readonly TranslatedPreseedObject[] {
  const base = { member, note };
  const pools = translateSection(poolSection, preseed.storagePools, base);
  const declared = translateSection(networkSection, preseed.networks, base);
  const projects = translateSection(projectSection, preseed.projects, base).flatMap(toNamespace);
  const managed = new Map([['musterbr0', networkSection.empty], ...listSpecs(declared)]);
  const parents = extractNetworks(preseed, managed, note);
  const site = {
    ...base,
    networks: new Map([...listSpecs(parents), ...managed]),
    pools: ['local', ...pools.map(({ object }) => object.metadata.name)],
  };
  const inProjects = [
    ...translateSection(volumeSection, preseed.storageVolumes ?? [], site),
    ...translateSection(profileSection, preseed.profiles, site),
  ];
  const known = [
    defaultNamespace,
    ...preseed.projects.map(({ name }) => sanitizeName('project', name, note)),
  ];
  const homeless = inProjects.find(({ object }) => !known.includes(object.metadata.namespace ?? ''));
  if (homeless !== undefined)
    throw new KeyError(
      homeless.locate('spec.project'),
      `the project "${homeless.object.metadata.namespace ?? ''}" is not among the projects of the preseed`,
    );
  // The first member is in the group "default", and in no other.
  const groups = (preseed.clusterGroups ?? []).map((group) =>
    group.name === 'default' ? { ...group, members: [] } : group,
  );
  return [
    ...translateCluster(preseed.config, base),
    ...translateSection(groupSection, groups, base),
    ...[...pools, ...declared, ...parents, ...projects, ...inProjects],
  ];
}

function translateSection<Spec extends object>(
  { key, kind, resource, form, empty }: Section<Spec>,
  entries: readonly Entry[],
  site: TranslationContext,
): readonly TranslatedPreseedObject[] {
  const names = entries.map(({ name }) => sanitizeName(kind, name, site.note));
  return entries.map((entry, index) => {
    const name = names[index] ?? '';
    const path = [key, String(index)];
    const twin = entries.find((other, at) => names[at] === name && other.name !== entry.name);
    if (twin !== undefined)
      throw new KeyError(
        path,
        `${key}: "${entry.name}" and "${twin.name}" would both be named "${name}"; rename one`,
      );
    const where = `${key}: ${entry.name}: `;
    const note = (text: string): void => site.note(where + text);
    const spec = withKeyErrorPath(path, () => form.translate(entry, empty, { ...site, note }), where);
    const namespace = resource.namespaced
      ? sanitizeName('project', entry.project ?? defaultNamespace, site.note)
      : undefined;
    return {
      object: build(resource, name, spec, namespace),
      locate: (field) => [...path, ...findLxdKeyOfField(form, entry, field)],
    };
  });
}

function translateCluster(
  config: LxdConfigMap,
  site: TranslationContext,
): readonly TranslatedPreseedObject[] {
  const { proxy, secret } =
    withKeyErrorPath(['config'], () => translateProxyKeys(new Map(Object.entries(config)))) ?? {};
  const body = {
    config: Object.fromEntries(
      Object.entries(config).filter(([key]) => !plannedKeys.test(key) && !proxyKeys.has(key)),
    ),
  };
  const spec = { ...translateDescriptionAndConfig(settingRules, body, {}, site), ...(proxy && { proxy }) };
  const locate = (field: string): KeyPath => [
    'config',
    ...findLxdKeyOfField({ rules: settingRules }, body, field).slice(1),
  ];
  return [...(secret === undefined ? [] : [secret]), build(clusters, clusterName, spec)].map((object) => ({
    object,
    locate,
  }));
}

function toNamespace({
  object: { spec = {}, ...namespace },
  locate,
}: TranslatedPreseedObject): readonly TranslatedPreseedObject[] {
  const annotations = spec as Record<string, string>; // projectForm returns a Namespace's annotations as its spec
  if (namespace.metadata.name === defaultNamespace && Object.keys(annotations).length === 0) return [];
  return [{ object: { ...namespace, metadata: { ...namespace.metadata, annotations } }, locate }];
}

/** In LXD a NIC names a host interface directly. In Muster a Network does, so one is created for each such NIC. */
function extractNetworks(
  { profiles: all }: Preseed,
  managed: TranslationContext['networks'],
  note: TranslationContext['note'],
): readonly TranslatedPreseedObject[] {
  const found = new Map<string, TranslatedPreseedObject>();
  for (const [index, { devices, project = defaultNamespace }] of all.entries())
    for (const [device, nic] of Object.entries(devices)) {
      if (
        nic['type'] !== 'nic' ||
        !nic['nictype'] ||
        findManagedParent(nic, { networks: managed }) !== undefined
      )
        continue;
      const path = ['profiles', String(index), 'devices', device];
      const spec = withKeyErrorPath(path, () =>
        describeParentNetwork(nic, sanitizeName('project', project, note), `device ${device}`),
      );
      const name = nameParentNetwork(nic);
      const before = found.get(name)?.object.spec as Network['spec'] | undefined; // `found` holds only the Networks built below
      const grants = [...(before?.grants ?? []), ...(spec.grants ?? [])];
      const object = build(networks, name, { ...before, ...spec, ...(grants.length > 0 && { grants }) });
      found.set(name, { object, locate: () => path });
    }
  return [...found.values()];
}

function listSpecs(
  translated: readonly TranslatedPreseedObject[],
): readonly (readonly [string, Network['spec']])[] {
  return translated.map(({ object }) => [object.metadata.name, object.spec as Network['spec']]); // only called for networks
}

function build(
  { apiVersion, kind }: Resource<KubernetesObject>,
  name: string,
  spec: object,
  namespace?: string,
): TranslatedPreseedObject['object'] {
  return { apiVersion, kind, metadata: { name, ...(namespace !== undefined && { namespace }) }, spec };
}
