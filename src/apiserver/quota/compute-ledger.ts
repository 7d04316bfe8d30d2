import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { expandWithExistingProfiles, type ExpandedInstance } from '../../api/instance/expand-instance.ts';
import { resourceDemandOf } from '../../api/placement/demand.ts';

const instanceResources = [
  'addresses',
  'containers',
  'cpu',
  'machines',
  'memory',
  'processes',
  'storage',
] as const;
export type InstanceResource = (typeof instanceResources)[number];
type Amounts = Readonly<Record<InstanceResource, number>>;

/** The summed limits of instances. `unlimited` counts the instances without a limit. */
export interface ComputeUse extends Amounts {
  readonly unlimited: Amounts;
}

/** The parts of an instance or profile that determine its limits. */
export type InstanceClaim = Pick<Instance['spec'], 'devices' | 'profiles' | 'resources' | 'type'> &
  Pick<InstanceStatus, 'runsWith'> & { readonly mayHoldData?: boolean };
export type ProfileClaim = Pick<Profile['spec'], 'devices' | 'resources'>;

type Change =
  | { readonly kind: 'instances'; readonly name: string; readonly claim: InstanceClaim | undefined }
  | { readonly kind: 'profiles'; readonly name: string; readonly claim: ProfileClaim | undefined };

interface Entry {
  readonly claim: InstanceClaim;
  readonly use: ComputeUse;
}

const zero = mapAmounts(() => 0);
const nothing: ComputeUse = { ...zero, unlimited: zero };

/** The total limits of one namespace's instances, updated incrementally. */
export class ComputeLedger {
  readonly #instances = new Map<string, Entry>();
  readonly #profiles = new Map<string, ProfileClaim>();
  #total = nothing;

  get total(): ComputeUse {
    return this.#total;
  }

  /** The size of an instance's root disk; 0 if it has none. */
  storageOf(name: string): number {
    return this.#instances.get(name)?.use.storage ?? 0;
  }

  note(change: Change): void {
    for (const [name, after] of this.#listChanged(change)) {
      this.#total = add(this.#total, after?.use ?? nothing, this.#instances.get(name)?.use ?? nothing);
      if (after === undefined) this.#instances.delete(name);
      else this.#instances.set(name, after);
    }
    if (change.kind === 'profiles') put(this.#profiles, change.name, change.claim);
  }

  /** Returns the total as it would be after the change. */
  totalWith(change: Change): ComputeUse {
    return this.#listChanged(change).reduce(
      (total, [name, after]) => add(total, after?.use ?? nothing, this.#instances.get(name)?.use ?? nothing),
      this.#total,
    );
  }

  /** Whether the change lowers the size of a root disk that may hold data. */
  shrinksDisk(change: Change): boolean {
    return this.#listChanged(change).some(([name, after]) => {
      const before = this.#instances.get(name);
      const size = after?.use.storage ?? 0;
      return before?.claim.mayHoldData === true && size > 0 && size < before.use.storage;
    });
  }

  #listChanged(change: Change): readonly (readonly [name: string, after: Entry | undefined])[] {
    if (change.kind === 'instances') {
      const { name, claim } = change;
      return [[name, claim && { claim, use: measure(claim, this.#profiles) }]];
    }
    const profiles = put(new Map(this.#profiles), change.name, change.claim);
    return [...this.#instances].map(([name, { claim }]) => [name, { claim, use: measure(claim, profiles) }]);
  }
}

function put<T>(map: Map<string, T>, name: string, value: T | undefined): Map<string, T> {
  if (value === undefined) map.delete(name);
  else map.set(name, value);
  return map;
}

/** A missing profile contributes nothing. Creating it later is checked as a change of its own. */
function measure(claim: InstanceClaim, profiles: ReadonlyMap<string, ProfileClaim>): ComputeUse {
  const expanded = expandClaim(claim, (name) => profiles.get(name));
  const { cpus, memoryBytes, memoryPercent, diskBytes } = resourceDemandOf(expanded);
  return {
    addresses: [...expanded.devices.values()].filter(({ type }) => type === 'nic').length,
    cpu: Math.max(cpus, claim.runsWith?.cpus ?? 0),
    memory: Math.max(memoryBytes, claim.runsWith?.memoryBytes ?? 0),
    storage: diskBytes,
    containers: Number(claim.type !== 'virtual-machine'),
    machines: Number(claim.type === 'virtual-machine'),
    processes: claim.type === 'virtual-machine' ? 0 : (expanded.resources.processes ?? 0),
    unlimited: {
      addresses: 0,
      containers: 0,
      machines: 0,
      processes: Number(claim.type !== 'virtual-machine' && expanded.resources.processes === undefined),
      cpu: Number(expanded.resources.cpus === undefined),
      // A memory limit in percent counts as unlimited: it has no size until the instance is placed, and a move changes its
      // size.
      memory: Number(expanded.resources.memory === undefined || memoryPercent !== undefined),
      storage: Number(diskBytes === 0),
    },
  };
}

export function resourcesOf(
  claim: InstanceClaim,
  getProfile: (name: string) => ProfileClaim | undefined,
): ExpandedInstance['resources'] {
  return expandClaim(claim, getProfile).resources;
}

function expandClaim(
  spec: InstanceClaim,
  getProfile: (name: string) => ProfileClaim | undefined,
): ExpandedInstance {
  return expandWithExistingProfiles({ spec }, (name) => ({ spec: getProfile(name) ?? {} }) as Profile); // only the spec is read
}

function add(total: ComputeUse, more: ComputeUse, less: ComputeUse): ComputeUse {
  return {
    ...mapAmounts((key) => total[key] + more[key] - less[key]),
    unlimited: mapAmounts((key) => total.unlimited[key] + more.unlimited[key] - less.unlimited[key]),
  };
}

function mapAmounts(amountOf: (resource: InstanceResource) => number): Amounts {
  return Object.fromEntries(instanceResources.map((key) => [key, amountOf(key)])) as Amounts; // `instanceResources` lists every key of Amounts
}
