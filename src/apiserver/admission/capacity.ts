import { isDeepStrictEqual } from 'node:util';
import {
  readMemoryPercent,
  totalMemoryBytes,
  allocatableOf,
  overcommitSettings,
  overcommitExcessOf,
} from '../../api/placement/allocatable.ts';
import { expandWithExistingProfiles } from '../../api/instance/expand-instance.ts';
import type { Instance } from '../../api/generated/instance.ts';
import {
  clusters,
  instances,
  members,
  profiles,
  storagePools,
  storageVolumes,
} from '../../api/generated/resources.ts';
import { isSharedDriver } from '../../api/storage/is-shared-driver.ts';
import { musterGroup } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import { humanizeBytes } from '../../api/formats/quantity.ts';
import {
  reservationOfInstance,
  reservationOfVolume,
  Reservations,
  type Reservation,
} from '../../api/placement/reservations.ts';
import { parseKey } from '../../api/resource.ts';
import type { StoreReader } from '../../consensus/store/store.ts';
import { storedBytesInclude } from '../builtin-controllers/ownership-index.ts';
import { instancePrefix } from '../quota/prefixes.ts';
import { forbiddenWrite } from '../registry/refusals.ts';
import type { NamespacedName } from '../registry/storage-key.ts';
import { isJsonObject, type JsonObject } from '../../base/json-object.ts';
import type { AdmissionRule } from './admission-rule.ts';
import { viewStore, type StoreView } from './store-view.ts';

type Measure = 'cpus' | 'diskBytes' | 'memoryBytes';

interface Raise {
  readonly member: string;
  readonly measure: Measure;
  readonly pool: string;
}

// Every limit increase writes this key conditionally, so that the later of two concurrent increases is checked again.
const lastRaiseKey = '/admission/last-raise';

const measures: readonly Measure[] = ['cpus', 'memoryBytes', 'diskBytes'];
const settingOf = { cpus: 'cpuPercent', memoryBytes: 'memoryPercent', diskBytes: 'diskPercent' } as const;

/**
 * Placement checks capacity only once. A limit that is raised later, directly or through a profile, must fit on the member
 * that has the instance or volume.
 */
export const admitCapacity: AdmissionRule = ({ kind, place, object, stored, subresource }, { store }) => {
  const { group, plural } = kind.served;
  if (group !== musterGroup || subresource !== undefined || object === undefined) return undefined;
  // Check a new profile too: an existing instance may have named it before it existed, and now gets its limits.
  if (stored === undefined && plural !== profiles.plural) return undefined;
  if (isDeepStrictEqual(pickDemanding(stored), pickDemanding(object))) return undefined;
  const before = viewStore(store);
  const after = viewStore(store, { prefix: kind.prefix, place, object });
  const raises = findRaises(listConcerned(before, plural, place), listConcerned(after, plural, place));
  if (raises.length === 0) return undefined;
  const reservations = new Reservations();
  for (const instance of listCounted(raises, store, after)) reservations.count(readClaim(instance, after), 1);
  for (const volume of after.list(storageVolumes)) reservations.count(reservationOfVolume(volume), 1);
  for (const raise of raises) {
    const lack = findLack(raise, reservations, after);
    if (lack !== undefined)
      throw forbiddenWrite(
        kind,
        place.name,
        `member ${raise.member} lacks ${lack} for that; request less, or move an instance away first`,
      );
  }
  return {
    conditions: [{ key: lastRaiseKey, revision: store.get(lastRaiseKey)?.revision ?? 0 }],
    companions: [{ kind: 'put', key: lastRaiseKey, value: Buffer.from('{}') }],
  };
};

/** Decodes only the instances that name one of the members, unless a shared pool is counted across all. */
function listCounted(raises: readonly Raise[], store: StoreReader, view: StoreView): readonly Instance[] {
  if (raises.some(({ measure, pool }) => measure === 'diskBytes' && isSharedPool(pool, view)))
    return view.list(instances);
  const marks = [...new Set(raises.map(({ member }) => JSON.stringify(member)))];
  return store
    .range(instancePrefix)
    .entries.filter((entry) => marks.some((mark) => storedBytesInclude(entry, mark)))
    .flatMap(({ key }) => view.get(instances, parseKey(key.slice(instancePrefix.length))) ?? []);
}

function isSharedPool(name: string, { get }: StoreView): boolean {
  const driver = get(storagePools, { name })?.spec.driver;
  return driver !== undefined && isSharedDriver(driver);
}

/** Returns the fields that affect a claim. Most writes only start or stop something, and then need no store lookup. */
function pickDemanding(object: JsonObject | undefined): readonly unknown[] {
  const spec = object?.['spec'];
  const fields = ['devices', 'pool', 'profiles', 'resources', 'size', 'type'];
  return isJsonObject(spec) ? fields.map((field) => spec[field]) : [];
}

/** Returns the claims that may depend on the object, in the same order before and after its change. */
function listConcerned(view: StoreView, plural: string, place: NamespacedName): readonly Reservation[] {
  if (plural === profiles.plural)
    return view.list(instances, place.namespace).map((one) => readClaim(one, view));
  const instance = plural === instances.plural ? view.get(instances, place) : undefined;
  const volume = plural === storageVolumes.plural ? view.get(storageVolumes, place) : undefined;
  return [instance && readClaim(instance, view), volume && reservationOfVolume(volume)].filter(
    (claim) => claim !== undefined,
  );
}

function findRaises(before: readonly Reservation[], after: readonly Reservation[]): readonly Raise[] {
  const raises = after.flatMap(({ member, demand }, index) =>
    member === undefined
      ? []
      : measures
          .filter((measure) => demand[measure] > (before[index]?.demand[measure] ?? 0))
          .map((measure) => ({ member, measure, pool: demand.pool })),
  );
  return [...new Map(raises.map((raise) => [JSON.stringify(raise), raise])).values()];
}

function findLack(raise: Raise, reservations: Reservations, view: StoreView): string | undefined {
  const { member, measure, pool } = raise;
  const settings = overcommitSettings(view.get(clusters, { name: clusterName })?.spec?.placement);
  const { reserved, allocatable } =
    measure === 'diskBytes'
      ? measurePool(raise, reservations, view)
      : {
          reserved: reservations.on(member)[measure],
          allocatable: allocatableOf(view.get(members, { name: member }))[measure],
        };
  const lack = Math.ceil(overcommitExcessOf(reserved, allocatable, settings[settingOf[measure]]));
  // Zero allocatable means that the member has not reported its capacity yet.
  if (allocatable === 0 || lack <= 0) return undefined;
  if (measure === 'cpus') return `${lack} ${lack === 1 ? 'CPU' : 'CPUs'}`;
  return `${humanizeBytes(lack)} ${measure === 'memoryBytes' ? 'of memory' : `in storage pool ${pool}`}`;
}

function measurePool({ member, pool }: Raise, reservations: Reservations, view: StoreView) {
  const { status } = view.get(storagePools, { name: pool }) ?? {};
  const isShared = isSharedPool(pool, view);
  return {
    reserved: isShared ? reservations.inSharedPool(pool) : (reservations.on(member).diskBytes.get(pool) ?? 0),
    allocatable: status?.members?.find(({ name }) => name === member)?.totalBytes ?? 0,
  };
}

function readClaim(instance: Instance, { get }: StoreView): Reservation {
  const expanded = expandWithExistingProfiles(instance, (name) =>
    get(profiles, { ...instance.metadata, name }),
  );
  const name = instance.status?.member;
  const hasPercent = name !== undefined && readMemoryPercent(expanded.resources.memory) !== undefined;
  return reservationOfInstance(instance, expanded, hasPercent ? totalMemoryBytes(get(members, { name })) : 0);
}
