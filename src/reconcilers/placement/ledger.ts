import type { Instance } from '../../api/generated/instance.ts';
import { mayHaveUnreportedStrays } from '../../api/healing/strays.ts';
import { crc32 } from 'node:zlib';
import { findOwningSet } from '../../api/instance/instance-set.ts';
import { allocatableOf } from '../../api/placement/allocatable.ts';
import { toDebianArchitecture } from '../../api/image/architecture.ts';
import { memberSettings } from '../../api/defaults.ts';
import { toMebibytes } from '../../api/placement/demand.ts';
import type { Member, MemberStatusStray } from '../../api/generated/member.ts';
import {
  listReservationMembers,
  Reservations,
  type Reservation,
  type ReservedResources,
} from '../../api/placement/reservations.ts';
import { formatKey, keyOf } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { InstanceCountsByTraits, type AffinityTraits } from './cohorts.ts';
import { hostnameLabel, labelOf, zoneLabel, type Labels } from '../../api/label-selector.ts';

/** A member, with precomputed facts for the rules. */
export interface Host extends Readonly<Load> {
  readonly name: string;
  readonly member: Member;
  /** The member's own labels, and Kubernetes' standard node labels. */
  readonly labels: Labels;
  /** A hash that breaks ties between members. */
  readonly hash: number;
  /** The CPUs available to instances, or 0 until the member reports them. */
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly reserved: Readonly<ReservedResources>;
}

/**
 * The values that every placement reads for every member. They are copied into the host's entry as small integers, because
 * pointer chasing would dominate the time.
 */
interface Load {
  instanceCount: number;
  reservedMebibytes: number;
  mebibytes: number;
}

interface Residents {
  /** Includes instances that are moving to the member. */
  count: number;
  readonly keys: Set<string>;
}

export interface CapacityReservation extends Reservation {
  readonly traits: AffinityTraits;
}

interface Supposition {
  /** The key of an instance to leave out. */
  readonly without: string;
  /** Where instances are moving, by their keys. */
  readonly targets: ReadonlyMap<string, string>;
  readonly volumes: readonly Reservation[];
}

/** Tracks the reservations on each member incrementally, so that no decision has to iterate over all instances. */
export class ReservationLedger {
  readonly cohorts = new InstanceCountsByTraits();
  /** Volumes' reservations are added here directly, and those of instances through `book`. */
  readonly reservations = new Reservations();
  readonly #hosts = new Map<string, Host & Load>();
  readonly #residents = new Map<string, Residents>();
  readonly #bookings = new Map<string, CapacityReservation>();
  #sorted: readonly Host[] | undefined;
  #strays: ReadonlyMap<string, readonly (MemberStatusStray & { readonly member: string })[]> | undefined;
  #unreported: readonly string[] | undefined;

  /** All members, sorted by name. */
  get hosts(): readonly Host[] {
    return (this.#sorted ??= [...this.#hosts.values()].toSorted((a, b) => compareText(a.name, b.name)));
  }

  get instanceCount(): number {
    return this.#bookings.size;
  }

  getHost(name: string): Host | undefined {
    return this.#hosts.get(name);
  }

  /** Keys of the instances whose status names the member. */
  keysOn(member: string): readonly string[] {
    return [...(this.#residents.get(member)?.keys ?? [])].toSorted();
  }

  /** Returns the member with a stray that this new instance waits for. A replica does not wait for one in the trash. */
  findStray(instance: Instance): string | undefined {
    this.#strays ??= Map.groupBy(
      this.hosts.flatMap(({ name, member }) =>
        (member.status?.strays ?? []).map((stray) => ({ ...stray, member: name })),
      ),
      formatKey,
    );
    return this.#strays
      .get(keyOf(instance))
      ?.find(
        ({ inTrash, reason }) =>
          inTrash !== true || (reason !== 'PlacedElsewhere' && findOwningSet(instance) === undefined),
      )?.member;
  }

  /** Returns the members that may have strays which they have not reported yet. */
  listUnreported(): readonly string[] {
    return (this.#unreported ??= this.hosts
      .filter(({ member }) => mayHaveUnreportedStrays(member))
      .map(({ name }) => name));
  }

  /** Sums the per-member counts by the members' value of a label. */
  countBy(
    topologyKey: string,
    cohorts: readonly { readonly counts: ReadonlyMap<string, number> }[],
    except?: string,
  ): ReadonlyMap<string, number> {
    const sums = new Map<string, number>();
    for (const { counts } of cohorts) {
      for (const [member, count] of counts) {
        const domain = labelOf(this.#hosts.get(member)?.labels ?? {}, topologyKey);
        if (domain !== undefined && member !== except) sums.set(domain, (sums.get(domain) ?? 0) + count);
      }
    }
    return sums;
  }

  putMember(name: string, member: Member | undefined): void {
    if (member === undefined) this.#hosts.delete(name);
    else this.#hosts.set(name, toHost(member, this.reservations.on(name), this.#loadOf(name)));
    this.#sorted = undefined;
    this.#strays = undefined;
    this.#unreported = undefined;
  }

  book(key: string, booking: CapacityReservation | undefined): void {
    const before = this.#bookings.get(key);
    if (before !== undefined) this.#count(key, before, -1);
    if (booking === undefined) this.#bookings.delete(key);
    else {
      this.#bookings.set(key, booking);
      this.#count(key, booking, 1);
    }
  }

  /** Applies hypothetical changes to the ledger, runs `ask`, and then restores the ledger. */
  supposing<T>({ without, targets, volumes }: Supposition, ask: () => T): T {
    const real = new Map([without, ...targets.keys()].map((key) => [key, this.#bookings.get(key)]));
    for (const [key, booking] of real)
      this.book(key, key === without ? undefined : booking && { ...booking, target: targets.get(key) });
    for (const claim of volumes) this.reservations.count(claim, 1);
    try {
      return ask();
    } finally {
      for (const claim of volumes) this.reservations.count(claim, -1);
      for (const [key, booking] of real) this.book(key, booking);
    }
  }

  /** Runs `ask`, which may give instances to other members one after another, and then restores the ledger. */
  reassigning<T>(
    ask: (reassign: (key: string, member: string, volumes: readonly Reservation[]) => void) => T,
  ): T {
    using undo = new DisposableStack();
    return ask((key, member, volumes) => {
      const real = this.#bookings.get(key);
      this.book(key, real && { ...real, member, target: undefined });
      for (const claim of volumes) this.reservations.count(claim, 1);
      undo.defer(() => {
        for (const claim of volumes) this.reservations.count(claim, -1);
        this.book(key, real);
      });
    });
  }

  #count(key: string, booking: CapacityReservation, change: -1 | 1): void {
    this.reservations.count(booking, change);
    for (const name of listReservationMembers(booking)) {
      const residents = this.#residents.get(name) ?? { count: 0, keys: new Set() };
      this.#residents.set(name, residents);
      residents.count += change;
      if (name === booking.member) residents.keys[change === 1 ? 'add' : 'delete'](key);
      Object.assign(this.#hosts.get(name) ?? {}, this.#loadOf(name));
      this.cohorts.count(booking.traits, name, change);
    }
  }

  #loadOf(member: string): Omit<Load, 'mebibytes'> {
    return {
      instanceCount: this.#residents.get(member)?.count ?? 0,
      reservedMebibytes: toMebibytes(this.reservations.on(member).memoryBytes),
    };
  }
}

function toHost(
  member: Member,
  reserved: ReservedResources,
  { instanceCount, reservedMebibytes }: Omit<Load, 'mebibytes'>,
): Host {
  const { name } = member.metadata;
  const { cpus, memoryBytes } = allocatableOf(member);
  const labels = labelsOfMember(member);
  return {
    instanceCount,
    reservedMebibytes,
    mebibytes: toMebibytes(memoryBytes),
    hash: crc32(name) | 0,
    cpus,
    name,
    member,
    labels,
    memoryBytes,
    reserved,
  };
}

export function labelsOfMember({ metadata, spec, status = {} }: Member): Labels {
  return {
    ...metadata.labels,
    [hostnameLabel]: metadata.name,
    [zoneLabel]: memberSettings(spec).failureDomain,
    'kubernetes.io/arch': toDebianArchitecture(status.architecture ?? ''),
  };
}
