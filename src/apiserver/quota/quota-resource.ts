import { imageBytesResource } from '../../api/names.ts';
import { storagePrefix } from '../registry/storage-key.ts';

/** What one entry of a quota's `hard` limits. */
export type QuotaMeasure =
  /** The number of objects of the kind stored below the prefix. */
  | { readonly kind: 'count'; readonly prefix: string }
  /** The sum of the limits of all instances, running or not. */
  | { readonly kind: 'cpu' }
  | { readonly kind: 'memory' }
  /** The instances' NICs, each of which holds an address of its network. */
  | { readonly kind: 'addresses' }
  /** The instances of one type, and the sum of the containers' process limits. */
  | { readonly kind: 'containers' }
  | { readonly kind: 'machines' }
  | { readonly kind: 'processes' }
  /** The sizes of the instances' root disks and of the volumes. */
  | { readonly kind: 'storage' }
  /** The sizes of the image files. */
  | { readonly kind: 'images' }
  /** Stored bytes of all objects of the namespace. */
  | { readonly kind: 'bytes' };

const byName: ReadonlyMap<string, QuotaMeasure> = new Map<string, QuotaMeasure>([
  // An instance has one value per resource, which is both its request and its limit.
  ...['cpu', 'limits.cpu', 'requests.cpu'].map((name) => [name, { kind: 'cpu' }] as const),
  ...['memory', 'limits.memory', 'requests.memory'].map((name) => [name, { kind: 'memory' }] as const),
  ...['configmaps', 'secrets'].map(
    (plural) => [plural, { kind: 'count', prefix: storagePrefix('', plural) }] as const,
  ),
  ['muster.dev/object-bytes', { kind: 'bytes' }],
  ['requests.storage', { kind: 'storage' }],
  [imageBytesResource, { kind: 'images' }],
  ['muster.dev/addresses', { kind: 'addresses' }],
  ['muster.dev/containers', { kind: 'containers' }],
  ['muster.dev/virtual-machines', { kind: 'machines' }],
  ['muster.dev/processes', { kind: 'processes' }],
]);

const countPattern = /^count\/([a-z0-9-]+)(?:\.([a-z0-9.-]+))?$/u;

/** The supported names, for error messages. */
export const quotaResourceNames: readonly string[] = ['count/PLURAL.GROUP', ...byName.keys()];

/** Returns undefined for an unsupported resource name. */
export function findQuotaMeasure(name: string): QuotaMeasure | undefined {
  const [, plural, group = ''] = countPattern.exec(name) ?? [];
  return plural === undefined ? byName.get(name) : { kind: 'count', prefix: storagePrefix(group, plural) };
}
