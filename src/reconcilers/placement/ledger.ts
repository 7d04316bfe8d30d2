import { crc32 } from 'node:zlib';
import { allocatableMemoryBytes } from '../../api/allocatable.ts';
import { toDebianArchitecture } from '../../api/architecture.ts';
import { memberSettings } from '../../api/defaults.ts';
import { toMebibytes, type Demand } from '../../api/demand.ts';
import type { Member } from '../../api/generated/member.ts';
import { formatKey } from '../../api/resource.ts';
import { compareText } from '../../base/compare-text.ts';
import { Cohorts, type Traits } from './cohorts.ts';
import { hostnameLabel, labelOf, zoneLabel, type Labels } from '../../api/label-selector.ts';

/** A member, with what rules ask about it worked out beforehand. */
export interface Host extends Readonly<Load> {
  readonly name: string;
  readonly member: Member;
  /** Its own, and those that Kubernetes gives every node. */
  readonly labels: Labels;
  /** For drawing lots. */
  readonly hash: number;
  /** What it has for instances; 0 until it has said so. */
  readonly cpus: number;
  readonly memoryBytes: number;
  readonly reserved: Readonly<Reserved>;
}

/** What every decision asks of every member, once more as small integers in the host itself: following pointers was most of its time. */
interface Load {
  instanceCount: number;
  reservedMebibytes: number;
  mebibytes: number;
}

interface Reserved {
  instanceCount: number;
  cpus: number;
  memoryBytes: number;
  /** By pool. */
  readonly diskBytes: Map<string, number>;
  readonly keys: Set<string>;
}

export interface Booking {
  readonly traits: Traits;
  readonly demand: Demand;
  /** What its status says. */
  readonly member: string | undefined;
  /** Where it is about to be. One that moves takes room on both. */
  readonly target: string | undefined;
}

/** What is reserved on which member, kept up to date change by change: no decision has to go through all instances. */
export class Ledger {
  readonly cohorts = new Cohorts();
  readonly #hosts = new Map<string, Host & Load>();
  readonly #reserved = new Map<string, Reserved>();
  readonly #bookings = new Map<string, Booking>();
  #sorted: readonly Host[] | undefined;
  #strays: ReadonlyMap<string, string> | undefined;

  /** By name. */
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
    return [...(this.#reserved.get(member)?.keys ?? [])].toSorted();
  }

  /** The member that has an instance of this key which the cluster has lost. */
  findStray(key: string): string | undefined {
    this.#strays ??= new Map(
      this.hosts.flatMap(({ name, member }) =>
        (member.status?.strays ?? []).map((stray) => [formatKey(stray), name]),
      ),
    );
    return this.#strays.get(key);
  }

  /** Adds up counts by member to counts by the members' value of a label. */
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
    else this.#hosts.set(name, toHost(member, this.#reservedOn(name)));
    this.#sorted = undefined;
    this.#strays = undefined;
  }

  book(key: string, booking: Booking | undefined): void {
    const before = this.#bookings.get(key);
    if (before !== undefined) this.#count(key, before, -1);
    if (booking === undefined) this.#bookings.delete(key);
    else {
      this.#bookings.set(key, booking);
      this.#count(key, booking, 1);
    }
  }

  /** For storage volumes; a negative size gives it back. */
  reserveDisk(member: string, pool: string, sizeBytes: number): void {
    const { diskBytes } = this.#reservedOn(member);
    diskBytes.set(pool, (diskBytes.get(pool) ?? 0) + sizeBytes);
  }

  /** What all members together have reserved in a pool. */
  sumDiskBytes(pool: string): number {
    return [...this.#reserved.values()].reduce((sum, { diskBytes }) => sum + (diskBytes.get(pool) ?? 0), 0);
  }

  /** Answers a question as if these instances were on those members, or on none. Afterwards all is as it was. */
  supposing<T>(places: ReadonlyMap<string, string | undefined>, ask: () => T): T {
    const real = new Map<string, Booking>();
    for (const [key, member] of places) {
      const booking = this.#bookings.get(key);
      if (booking === undefined) continue;
      real.set(key, booking);
      this.book(key, { ...booking, member, target: undefined });
    }
    try {
      return ask();
    } finally {
      for (const [key, booking] of real) this.book(key, booking);
    }
  }

  #count(key: string, { traits, demand, member, target }: Booking, change: -1 | 1): void {
    for (const name of target === member ? [member] : [member, target]) {
      if (name === undefined) continue;
      const reserved = this.#reservedOn(name);
      reserved.instanceCount += change;
      reserved.cpus += change * demand.cpus;
      reserved.memoryBytes += change * demand.memoryBytes;
      Object.assign(this.#hosts.get(name) ?? {}, loadOf(reserved));
      this.reserveDisk(name, demand.pool, change * demand.diskBytes);
      this.cohorts.count(traits, name, change);
      if (name === member) reserved.keys[change === 1 ? 'add' : 'delete'](key);
    }
  }

  #reservedOn(member: string): Reserved {
    const known = this.#reserved.get(member);
    if (known !== undefined) return known;
    const reserved: Reserved = {
      instanceCount: 0,
      cpus: 0,
      memoryBytes: 0,
      diskBytes: new Map(),
      keys: new Set(),
    };
    this.#reserved.set(member, reserved);
    return reserved;
  }
}

function loadOf({ instanceCount, memoryBytes }: Reserved): Omit<Load, 'mebibytes'> {
  return { instanceCount, reservedMebibytes: toMebibytes(memoryBytes) };
}

function toHost(member: Member, reserved: Reserved): Host {
  const { metadata, spec, status = {} } = member;
  const { name } = metadata;
  const { cpus = 0, memoryBytes = 0 } = status.capacity ?? {};
  const labels = {
    ...metadata.labels,
    [hostnameLabel]: name,
    [zoneLabel]: memberSettings(spec).failureDomain,
    'kubernetes.io/arch': toDebianArchitecture(status.architecture ?? ''),
  };
  const allocatableBytes = allocatableMemoryBytes(memoryBytes);
  const { instanceCount, reservedMebibytes } = loadOf(reserved);
  return {
    instanceCount,
    reservedMebibytes,
    mebibytes: toMebibytes(allocatableBytes),
    hash: crc32(name) | 0,
    cpus,
    name,
    member,
    labels,
    memoryBytes: allocatableBytes,
    reserved,
  };
}
