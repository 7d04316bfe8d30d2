import { parseBytes } from '../../api/formats/quantity.ts';
import type { Instance, InstanceStatus } from '../../api/generated/instance.ts';
import type { Profile } from '../../api/generated/profile.ts';
import { expandInstance } from '../../api/instance/expand-instance.ts';

/** What instances are allowed; `unlimited` counts those that may have all that their member has. */
export interface ComputeUse {
  readonly cpu: number;
  readonly memory: number;
  readonly unlimited: { readonly cpu: number; readonly memory: number };
}

/** As much of the objects as says what instances are allowed. */
export type InstanceClaim = Pick<Instance['spec'], 'profiles' | 'resources'> &
  Pick<InstanceStatus, 'runsWith'>;
export type ProfileClaim = Pick<Profile['spec'], 'resources'>;

type Change =
  | { readonly kind: 'instances'; readonly name: string; readonly claim: InstanceClaim | undefined }
  | { readonly kind: 'profiles'; readonly name: string; readonly claim: ProfileClaim | undefined };

const nothing: ComputeUse = { cpu: 0, memory: 0, unlimited: { cpu: 0, memory: 0 } };

/** What the instances of one namespace are allowed together, kept up to date change by change. */
export class ComputeLedger {
  readonly #instances = new Map<string, { readonly claim: InstanceClaim; readonly use: ComputeUse }>();
  readonly #profiles = new Map<string, ProfileClaim>();
  #total = nothing;

  get total(): ComputeUse {
    return this.#total;
  }

  note(change: Change): void {
    this.#total = this.totalWith(change);
    const { name, claim } = change;
    if (change.kind === 'instances') {
      if (change.claim === undefined) this.#instances.delete(name);
      else this.#instances.set(name, { claim: change.claim, use: measure(change.claim, this.#profiles) });
      return;
    }
    if (claim === undefined) this.#profiles.delete(name);
    else this.#profiles.set(name, claim);
    for (const [instance, known] of this.#instances) {
      this.#instances.set(instance, { ...known, use: measure(known.claim, this.#profiles) });
    }
  }

  /** What it would be after the change. */
  totalWith(change: Change): ComputeUse {
    if (change.kind === 'instances') {
      const before = this.#instances.get(change.name)?.use ?? nothing;
      const after = change.claim === undefined ? nothing : measure(change.claim, this.#profiles);
      return add(this.#total, after, before);
    }
    const profiles = new Map(this.#profiles);
    if (change.claim === undefined) profiles.delete(change.name);
    else profiles.set(change.name, change.claim);
    return this.#instances
      .values()
      .reduce((total, { claim, use }) => add(total, measure(claim, profiles), use), this.#total);
  }
}

/** A profile that is not there yet says nothing; once it is made, that is a change to be judged. */
function measure(claim: InstanceClaim, profiles: ReadonlyMap<string, ProfileClaim>): ComputeUse {
  const { cpus, memory } = resourcesOf(claim, (name) => profiles.get(name));
  return {
    cpu: Math.max(cpus ?? 0, claim.runsWith?.cpus ?? 0),
    memory: Math.max(memory === undefined ? 0 : parseBytes(memory), claim.runsWith?.memoryBytes ?? 0),
    unlimited: { cpu: Number(cpus === undefined), memory: Number(memory === undefined) },
  };
}

export function resourcesOf(
  claim: InstanceClaim,
  getProfile: (name: string) => ProfileClaim | undefined,
): NonNullable<InstanceClaim['resources']> {
  const instance = { spec: claim } as Instance; // -- nothing else is looked at
  const expansion = expandInstance(instance, (name) => ({ spec: getProfile(name) ?? {} }) as Profile);
  return expansion.kind === 'expanded' ? expansion.instance.resources : {};
}

function add(total: ComputeUse, more: ComputeUse, less: ComputeUse): ComputeUse {
  return {
    cpu: total.cpu + more.cpu - less.cpu,
    memory: total.memory + more.memory - less.memory,
    unlimited: {
      cpu: total.unlimited.cpu + more.unlimited.cpu - less.unlimited.cpu,
      memory: total.unlimited.memory + more.unlimited.memory - less.unlimited.memory,
    },
  };
}
