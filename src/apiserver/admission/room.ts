import { isDeepStrictEqual } from 'node:util';
import { allocatableMemoryBytes, bookingSettings } from '../../api/allocatable.ts';
import { instanceProfiles } from '../../api/defaults.ts';
import { readBytes, reservationOf, type Demand } from '../../api/demand.ts';
import { expandInstance } from '../../api/expand-instance.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  clusters,
  instances,
  members,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import { isSharedDriver } from '../../api/is-shared-driver.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { sayBytes } from '../../api/quantity.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { ObjectPlace } from '../registry/storage-key.ts';
import { isJsonObject, type JsonObject } from '../schema/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

interface Claim extends Demand {
  readonly member: string | undefined;
  /** One that moves takes room on both. */
  readonly target: string | undefined;
}

type Measure = 'cpus' | 'diskBytes' | 'memoryBytes';

interface Raise {
  readonly member: string;
  readonly measure: Measure;
  readonly pool: string;
}

const measures: readonly Measure[] = ['cpus', 'memoryBytes', 'diskBytes'];
const nothing: Demand = { cpus: 0, memoryBytes: 0, pool: '', diskBytes: 0 };

/** Placement finds room once. A limit that is raised afterwards, also through a profile, has to fit where the instance or volume is. */
export const admitRoom: AdmissionRule = ({ kind, place, object, stored, subresource }, { store }) => {
  const { group, plural } = kind.served;
  if (group !== musterGroup || subresource !== undefined || object === undefined) return undefined;
  // An instance may have named a profile before it existed.
  if (stored === undefined && plural !== profiles.plural) return undefined;
  if (isDeepStrictEqual(pickDemanding(stored), pickDemanding(object))) return undefined;
  const [before, after] = [viewStore(store), viewStore(store, { plural, place, object })];
  const raises = findRaises(listConcerned(before, plural, place), listConcerned(after, plural, place));
  if (raises.length === 0) return undefined;
  const claims = [
    ...after.list(instances).map((instance) => claimOfInstance(instance, after)),
    ...after.list(storageVolumes).map(claimOfVolume),
  ];
  for (const raise of raises) {
    const lack = findLack(raise, claims, after);
    if (lack !== undefined)
      throw forbiddenWrite(
        kind,
        place.name,
        `member ${raise.member} lacks ${lack} for that; ask for less, or move an instance away first`,
      );
  }
  return undefined;
};

/** All that a claim is made of. Most writes start or stop something, and need no look at the store. */
function pickDemanding(object: JsonObject | undefined): readonly unknown[] {
  const spec = object?.['spec'];
  const fields = ['devices', 'pool', 'profiles', 'resources', 'size', 'type'];
  return isJsonObject(spec) ? fields.map((field) => spec[field]) : [];
}

/** The claims that may depend on the object, in an order that its change leaves alone. */
function listConcerned(view: StoreView, plural: string, place: ObjectPlace): readonly Claim[] {
  if (plural === profiles.plural)
    return view.list(instances, place.namespace).map((one) => claimOfInstance(one, view));
  const instance = plural === instances.plural ? view.get(instances, place) : undefined;
  const volume = plural === storageVolumes.plural ? view.get(storageVolumes, place) : undefined;
  return [instance && claimOfInstance(instance, view), volume && claimOfVolume(volume)].filter(
    (claim) => claim !== undefined,
  );
}

function findRaises(before: readonly Claim[], after: readonly Claim[]): readonly Raise[] {
  const raises = after.flatMap(({ member, pool, ...amounts }, index) =>
    member === undefined
      ? []
      : measures
          .filter((measure) => amounts[measure] > (before[index]?.[measure] ?? 0))
          .map((measure) => ({ member, measure, pool })),
  );
  return [...new Map(raises.map((raise) => [JSON.stringify(raise), raise])).values()];
}

function findLack(raise: Raise, claims: readonly Claim[], view: StoreView): string | undefined {
  const { member, measure, pool } = raise;
  const driver = measure === 'diskBytes' ? view.get(storagePools, { name: pool })?.spec.driver : undefined;
  const isShared = driver !== undefined && isSharedDriver(driver);
  const reserved = claims
    .filter((claim) =>
      isShared ? claim.member !== undefined : claim.member === member || claim.target === member,
    )
    .filter((claim) => measure !== 'diskBytes' || claim.pool === pool)
    .reduce((sum, claim) => sum + claim[measure], 0);
  const room = findRoom(raise, view);
  const lack = Math.ceil(reserved - room);
  // Without room the member has not said yet what it has.
  if (room === 0 || lack <= 0) return undefined;
  if (measure === 'cpus') return `${lack} ${lack === 1 ? 'CPU' : 'CPUs'}`;
  return `${sayBytes(lack)} ${measure === 'memoryBytes' ? 'of memory' : `in storage pool ${pool}`}`;
}

function findRoom({ member, measure, pool }: Raise, { get }: StoreView): number {
  const { cpuPercent, memoryPercent, diskPercent } = bookingSettings(
    get(clusters, { name: clusterName })?.spec?.placement,
  );
  if (measure === 'diskBytes') {
    const part = get(storagePools, { name: pool })?.status?.members?.find(({ name }) => name === member);
    return ((part?.totalBytes ?? 0) * diskPercent) / 100;
  }
  const { cpus = 0, memoryBytes = 0 } = get(members, { name: member })?.status?.capacity ?? {};
  return (measure === 'cpus' ? cpus * cpuPercent : allocatableMemoryBytes(memoryBytes) * memoryPercent) / 100;
}

/** With those of its profiles that exist, as placement counts it. */
function claimOfInstance(instance: Instance, { get }: StoreView): Claim {
  const { metadata, spec, status } = instance;
  const getProfile = (name: string) => get(profiles, { ...metadata, name });
  const present = instanceProfiles(spec).filter((name) => getProfile(name) !== undefined);
  const expansion = expandInstance({ ...instance, spec: { ...spec, profiles: present } }, getProfile);
  const demand = expansion.kind === 'expanded' ? reservationOf(instance, expansion.instance) : nothing;
  return { ...demand, member: status?.member, target: status?.move?.to };
}

function claimOfVolume({ spec: { pool, size }, status }: StorageVolume): Claim {
  return { ...nothing, pool, diskBytes: readBytes(size), member: status?.member, target: status?.move?.to };
}
