import { namespaces, resourceQuotas } from '../../../src/api/builtin.ts';
import {
  clusters,
  instances,
  networkACLs,
  networks,
  profiles,
  restrictions,
  storagePools,
  storageVolumes,
} from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { clusterName, restrictionName } from '../../../src/api/names.ts';
import {
  clusterKeys,
  instanceKeys,
  networkKeys,
  profileKeys,
  setByPath,
} from '../../../src/lxd/key-tables.ts';
import { selectPoolKeys } from '../../../src/lxd/pool-settings.ts';
import { patchSpec } from '../../../src/lxd/translate-config.ts';
import { volumeRules } from '../../../src/lxd/volume-settings.ts';
import type { LxdMember } from '../lxd-api.ts';
import * as cases from './key-cases.ts';

export interface ShownObject {
  /** The key and the value of the case. */
  readonly title: string;
  /** Where it is in LXD's API. */
  readonly path: string;
}

/** Writes each case through the Kubernetes API. An object may be replaced once the next one is requested. */
type WriteCases = (member: LxdMember) => AsyncGenerator<ShownObject>;

export const keyTables = {
  instance: [instanceKeys, cases.instanceCases],
  network: [networkKeys.keys, cases.networkCases],
  pool: [selectPoolKeys(() => true), cases.poolCases],
  server: [clusterKeys.keys, cases.clusterCases],
  volume: [volumeRules.keys, cases.volumeCases],
} as const;

const { signal } = new AbortController();

async function apply(
  { api }: LxdMember,
  resource: Resource<KubernetesObject>,
  name: string,
  fields: object,
  namespace = 'default',
) {
  const { apiVersion, kind, namespaced } = resource;
  const metadata = { name, ...(namespaced && { namespace }) };
  const options = { fieldManager: 'test', isForced: true };
  await api.apply(resource, { apiVersion, kind, metadata, ...fields }, options, signal);
}

function* listSpecs(table: keyof typeof keyTables) {
  const [keys, values] = keyTables[table];
  let count = 0;
  for (const [key, { path, or }] of Object.entries(keys))
    for (const value of values[key] ?? []) {
      const spec = {};
      setByPath(spec, key === 'limits.cpu' && typeof value === 'string' && or ? or.path : path, value);
      yield { key, spec, name: `${table}${++count}`, title: `${key}: ${JSON.stringify(value)}` };
    }
}

/** The objects that the cases refer to. */
export async function furnishMuster(member: LxdMember): Promise<void> {
  await apply(member, storageVolumes, 'data', { spec: { pool: 'local' } });
  await apply(member, networkACLs, 'web', { spec: {} });
  const subnets = { ipv4: { address: '10.199.0.1/24' }, ipv6: { address: 'fd42:199::1/64' } };
  await apply(member, networks, 'lan', { spec: { type: 'bridge', ...subnets } });
}

function baseNetwork(key: string): object {
  if (/gateway|ovn\.ranges|nameservers/.test(key))
    return { type: 'physical', parent: 'wire0', uplink: { ipv4Gateway: '192.0.2.1/24' } };
  if (['mtu', 'parent', 'vlan'].includes(key)) return { type: 'macvlan', parent: 'wire0' };
  if (key === 'network') return { type: 'ovn' };
  return {
    type: 'bridge',
    ipv4: { address: '10.199.1.1/24', nat: true },
    ipv6: { address: 'fd42:199:1::1/64', nat: true },
    ...(key.startsWith('bridge.tunnel.') && { bridge: { mode: 'vxlan' } }),
    ...(key.startsWith('security.acls.') && { acls: ['default/web'] }),
    ...(/^ipv[46]\.address$/.test(key) && { [key.slice(0, 4)]: {} }),
  };
}

function basePool(key: string): object {
  const driver =
    /\b(cephfs|ceph|nfs|zfs|lvm|btrfs)\b/.exec(key)?.[1] ?? (key.includes('.') ? 'lvm' : 'btrfs');
  if (key === 'rsync.bwlimit') return { driver: 'dir' };
  const configFile = '/etc/ceph/absent.conf';
  const sections: Record<string, object> = {
    ceph: { configFile },
    cephfs: { configFile },
    nfs: { server: 'nas.test', path: '/a' },
  };
  return { driver, [driver]: sections[driver] };
}

export const writeCases = {
  async *instance(member) {
    for (const { key, name, spec, title } of listSpecs('instance')) {
      if (key in profileKeys.keys) {
        await apply(member, profiles, 'case', { spec });
        yield { title, path: '/1.0/profiles/case' };
        continue;
      }
      const type = key.startsWith('hardware.') ? 'virtual-machine' : 'container';
      await apply(member, instances, name, { spec: { ...spec, type, image: 'absent', running: false } });
      yield { title, path: `/1.0/instances/${name}` };
    }
  },
  async *device(member) {
    for (const [type, all] of Object.entries(cases.deviceCases))
      for (const fields of all) {
        const part = type === 'none' ? {} : { [type.startsWith('unix-') ? 'unixDevice' : type]: fields };
        await apply(member, profiles, 'case', { spec: { devices: { one: { type, ...part } } } });
        yield { title: `${type}: ${JSON.stringify(fields)}`, path: '/1.0/profiles/case' };
      }
  },
  async *network(member) {
    for (const { key, name, spec, title } of listSpecs('network')) {
      const { member: own, ...shared } = patchSpec<{ member?: object }>(baseNetwork(key), spec);
      await apply(member, networks, name, { spec: { ...shared, members: own && [{ name: 'n1', ...own }] } });
      yield { title, path: `/1.0/networks/${name}?target=n1` };
      await member.api.delete(networks, { name }, signal);
    }
  },
  async *pool(member) {
    for (const { key, name, spec, title } of listSpecs('pool')) {
      await apply(member, storagePools, name, { spec: patchSpec(basePool(key), spec) });
      yield { title, path: `/1.0/storage-pools/${name}` };
      await member.api.delete(storagePools, { name }, signal);
    }
  },
  async *volume(member) {
    for (const { name, spec, title } of listSpecs('volume')) {
      await apply(member, storageVolumes, name, { spec: { ...spec, pool: 'local' } });
      yield { title, path: `/1.0/storage-pools/local/volumes/custom/${name}` };
    }
  },
  async *project(member) {
    await apply(member, namespaces, 'case', {});
    for (const { hard, restriction } of cases.projectCases) {
      await apply(member, resourceQuotas, 'lxd', { spec: { hard } }, 'case');
      await apply(member, restrictions, restrictionName, { spec: restriction }, 'case');
      yield { title: JSON.stringify(hard), path: '/1.0/projects/case' };
    }
  },
  async *server(member) {
    // ACME needs all of these at once. Its server is a closed port on loopback.
    const acme = { agreeToTerms: true, domains: ['a.test'], directoryURL: 'https://127.0.0.1:1/directory' };
    for (const { key, spec, title } of listSpecs('server')) {
      const hook = key === 'acme.dns.wait' && { dnsHook: 'hook' };
      const base = key.startsWith('acme.') ? { acme: { ...acme, ...hook } } : {};
      await apply(member, clusters, clusterName, { spec: patchSpec(base, spec) });
      yield { title, path: '/1.0' };
    }
  },
} satisfies Record<string, WriteCases>;
