import type { Network } from '../../api/generated/network.ts';
import type { ProfileSpec } from '../../api/generated/profile.ts';
import type { StoragePoolSpec } from '../../api/generated/storage-pool.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { KeyError } from '../../lxd/key-error.ts';
import type { TranslatedPreseedObject } from './translate.ts';

/** The resources of a host that is not yet a member. Its cluster will have only what the preseed names. */
export interface NewHost {
  readonly interfaces: readonly string[];
  readonly hasPath: (path: string) => boolean;
}

interface Typed<Spec> {
  readonly one: TranslatedPreseedObject;
  readonly name: string;
  readonly spec: Spec;
}

/** Throws a `KeyError` for a pool, network, interface or disk that neither the preseed nor the host has. */
export function requireReferencedResources(
  translated: readonly TranslatedPreseedObject[],
  host: NewHost,
): void {
  const ofKind = <Spec>(kind: string): readonly Typed<Spec>[] =>
    translated
      .filter(({ object }) => object.kind === kind)
      .map((one) => ({ one, name: one.object.metadata.name, spec: one.object.spec as Spec })); // the kind was checked
  const pools = ofKind<StoragePoolSpec>('StoragePool');
  const networks = ofKind<Network['spec']>('Network');
  const poolNames = ['local', ...pools.map(({ name }) => name)];
  const networkNames = ['musterbr0', ...networks.map(({ name }) => name)];
  const bridges = networks.filter(({ spec }) => spec.type === 'bridge').map(({ name }) => name);
  for (const { one, spec } of pools) requireDisk(one, spec, host);
  for (const { one, spec } of networks)
    requireParent(one, spec, [...host.interfaces, 'musterbr0', ...bridges]);
  for (const { one, spec } of ofKind<StorageVolume['spec']>('StorageVolume'))
    refuse(one, 'spec.pool', describeMissing('pool', spec.pool, poolNames));
  for (const { one, spec } of ofKind<ProfileSpec>('Profile'))
    for (const [name, { disk, nic }] of Object.entries(spec.devices ?? {})) {
      refuse(one, `spec.devices.${name}`, describeMissing('pool', disk?.pool, poolNames));
      refuse(one, `spec.devices.${name}`, describeMissing('network', nic?.network, networkNames));
    }
}

function requireDisk(
  pool: TranslatedPreseedObject,
  { members }: StoragePoolSpec,
  { hasPath }: NewHost,
): void {
  const source = members?.[0]?.source;
  if (source?.startsWith('/dev/') === true && !hasPath(source))
    refuse(pool, 'spec.config', `this host has no disk ${source}`);
}

function requireParent(
  network: TranslatedPreseedObject,
  spec: Network['spec'],
  interfaces: readonly string[],
): void {
  // As in LXD, the parent of a profile's NIC is only needed when an instance starts.
  if (network.locate('')[0] !== 'networks') return;
  const parent = spec.members?.[0]?.parent ?? spec.parent;
  if (parent === undefined && ['ipvlan', 'macvlan', 'physical'].includes(spec.type))
    refuse(network, 'spec.config', 'parent is missing');
  refuse(network, 'spec.parent', describeMissing('interface', parent, interfaces));
}

function describeMissing(
  what: string,
  name: string | undefined,
  known: readonly string[],
): string | undefined {
  if (name === undefined || known.includes(name)) return undefined;
  return `the ${what} "${name}" does not exist; available: ${[...new Set(known)].join(', ')}`;
}

/** Throws a `KeyError` at the preseed key behind `field`, unless `problem` is undefined. */
function refuse(
  { object, locate }: TranslatedPreseedObject,
  field: string,
  problem: string | undefined,
): void {
  if (problem !== undefined)
    throw new KeyError(locate(field), `${object.kind} "${object.metadata.name}": ${problem}`);
}
