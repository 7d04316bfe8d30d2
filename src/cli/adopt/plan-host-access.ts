import type { Network } from '../../api/generated/network.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { networks, profiles } from '../../api/generated/resources.ts';
import { expandWithExistingProfiles, type ExpandedInstance } from '../../api/instance/expand-instance.ts';
import { listHostSysctls } from '../../api/instance/sysctl.ts';
import type { PlannedAdoptionObject, PlannedInstance } from './plan.ts';
import {
  findHostAccess,
  listDeniedHostAccess,
  listNetworkGrants,
  type HostAccessDenial,
  type HostGrant,
} from '../../api/instance/host-access.ts';

/** Returns the grant that the Cluster needs for this instance to keep its host access, or undefined if it needs none. */
export function planHostAccess(instance: PlannedInstance): HostGrant | undefined {
  const { object, allowedPaths } = instance;
  const { devices, isMachine, linux = {}, raw = {}, resources, security } = expandPlanned(instance);
  const lowLevel = listDeniedHostAccess(
    { devices: new Map(), linux, raw, resources: {}, security: {} },
    findHostAccess(undefined, object.metadata),
  );
  const entriesOf = (name: HostAccessDenial['field']): string[] =>
    lowLevel.flatMap(({ field, entry }) => (field === name ? (entry ?? []) : []));
  const all = [...devices.values()];
  const lists = {
    paths: all.flatMap(({ disk }) =>
      disk?.source?.startsWith('/') === true ? findBase(disk.source, allowedPaths) : [],
    ),
    nodes: all.flatMap(({ unixDevice }) => unixDevice?.source ?? []),
    addresses: all.flatMap(({ proxy }) =>
      proxy?.bind === 'instance' ? proxy.connect : (proxy?.listen ?? []),
    ),
    gpus: all.flatMap(({ type, gpu }) => (type === 'gpu' ? (gpu?.pci ?? '*') : [])),
    pci: all.flatMap(({ pci }) => pci?.address ?? []),
    usb: all.flatMap(({ type, usb }) => {
      if (type !== 'usb') return [];
      return usb?.vendorId === undefined ? '*' : `${usb.vendorId}:${usb.productId ?? '*'}`;
    }),
    kernelModules: entriesOf('kernelModules'),
    sysctls: security.privileged === true ? entriesOf('sysctls') : [],
    uids: entriesOf('uids'),
    gids: entriesOf('gids'),
  };
  const rights = isMachine
    ? { hugePages: resources.hugePages }
    : {
        nesting: security.nesting,
        privileged: security.privileged,
        rawLxc: lowLevel.some(({ field }) => field === 'rawLxc'),
        tpm: all.some(({ type }) => type === 'tpm'),
      };
  const granted = [
    ...Object.entries(lists)
      .filter(([, list]) => list.length > 0)
      .map(([key, list]) => [key, [...new Set(list)]] as const),
    ...Object.entries(rights).filter(([, isNeeded]) => isNeeded === true),
  ];
  const { namespace = '', name } = object.metadata;
  return granted.length === 0
    ? undefined
    : { instances: [`${namespace}/${name}`], ...Object.fromEntries<unknown>(granted) };
}

/**
 * Returns the host-wide sysctls that an unprivileged instance requests. In LXD they have no effect, because the kernel refuses
 * them, but in Muster the host's root would apply them.
 */
export function listHostWideSysctls(instance: PlannedInstance): readonly string[] {
  const { linux, security } = expandPlanned(instance);
  return security.privileged === true ? [] : listHostSysctls(linux);
}

function expandPlanned({ object, needs }: PlannedInstance): ExpandedInstance {
  const own = needs
    .filter(({ resource }) => resource.kind === profiles.kind)
    .map((one) => one.object as Profile); // the kind was checked
  return expandWithExistingProfiles(object, (name) => own.find(({ metadata }) => metadata.name === name));
}

/** The grants of the networks among these objects. */
export function planNetworkAccess(planned: Iterable<PlannedAdoptionObject>): readonly HostGrant[] {
  return [...planned]
    .filter(({ resource }) => resource.kind === networks.kind)
    .flatMap(({ object }) => listNetworkGrants(object as Network)); // the kind was checked
}

/**
 * Returns the host path to grant for a disk. Symlinks in a granted path are trusted, and a tenant may control `source`. So a
 * restricted project is granted the directory that it was restricted to instead.
 */
function findBase(source: string, allowedPaths: readonly string[]): string {
  const [path = '', ...allowed] = [source, ...allowedPaths].map((one) => one.replace(/(?<=.)\/+$/, ''));
  return (
    (allowed.length === 0 ? path : (allowed.find((one) => `${path}/`.startsWith(`${one}/`)) ?? allowed[0])) ??
    path
  );
}
