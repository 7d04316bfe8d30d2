import type { Instance } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import type { Resource } from '../../api/resource.ts';
import type { LxdImage, LxdInstance, LxdVolume } from '../../lxd/lxd-objects.ts';
import { oldNameAnnotation, sourceLabel } from './marks.ts';
import { formatSourceName, type NameMapper, type SourceName } from './names.ts';
import type { Inventory } from './read-inventory.ts';

/** The object that one source object becomes. */
export interface PlannedAdoptionObject<T extends KubernetesObject = KubernetesObject> {
  readonly old: SourceName;
  readonly resource: Resource<T>;
  readonly object: T;
  /** The settings that cannot be adopted. */
  readonly left: readonly string[];
  /** The planned objects that this object depends on. */
  readonly needs: readonly PlannedAdoptionObject[];
}

interface PlannedDisk<T extends KubernetesObject, Original> extends PlannedAdoptionObject<T> {
  readonly original: Original;
  readonly project: string;
  /** The pool's name in the source. */
  readonly pool: string;
}

export type PlannedVolume = PlannedDisk<StorageVolume, LxdVolume>;
export type PlannedInstance = PlannedDisk<Instance, LxdInstance> & {
  readonly volumes: readonly PlannedVolume[];
  /** The host directories that the instance's project is restricted to. */
  readonly allowedPaths: readonly string[];
};
export type Disk = PlannedInstance | PlannedVolume;

/** A bridge of the source, which instances on both sides share until it is handed over. */
export interface PlannedBridge {
  readonly name: string;
  readonly borrowed: PlannedAdoptionObject;
  readonly own: PlannedAdoptionObject;
}

export interface Plan {
  /** Namespaces, groups, pools, ACLs, networks and profiles, in dependency order. */
  readonly shared: readonly PlannedAdoptionObject[];
  readonly bridges: readonly PlannedBridge[];
  readonly images: readonly (PlannedAdoptionObject & { readonly original: LxdImage })[];
  readonly volumes: readonly PlannedVolume[];
  readonly instances: readonly PlannedInstance[];
  /** For the Cluster's `spec.proxy`; without credentials. */
  readonly proxy?: object | undefined;
  /** The objects that are not adopted at all. */
  readonly others: readonly string[];
}

export interface PlanningContext {
  readonly inventory: Inventory;
  readonly nameOf: NameMapper;
  /** The source runs on the members' hosts. */
  readonly borrowsBridges: boolean;
}

export function isInstance(disk: Disk): disk is PlannedInstance {
  return 'volumes' in disk;
}

export function planObject<T extends KubernetesObject>(
  { inventory, nameOf }: PlanningContext,
  resource: Resource<T>,
  old: SourceName,
  {
    spec,
    left = [],
    needs = [],
    ...place
  }: Partial<Pick<PlannedAdoptionObject, 'left' | 'needs'>> & {
    readonly spec?: object;
    readonly name?: string;
    readonly namespace?: string;
  },
): PlannedAdoptionObject<T> {
  const { apiVersion, kind } = resource;
  const metadata = {
    name: nameOf(old),
    ...place,
    labels: { [sourceLabel]: inventory.server.id },
    // An object with an explicit name is only derived from the source object, so it does not record the source's name.
    ...(place.name === undefined && { annotations: { [oldNameAnnotation]: formatSourceName(old) } }),
  };
  const object: KubernetesObject = { apiVersion, kind, metadata, ...(spec && { spec }) };
  return { old, resource, object: object as T, left, needs }; // the API validates the object
}
