import type { Instance } from '../generated/instance.ts';
import type { StorageVolume } from '../generated/storage-volume.ts';
import type { ExpandedInstance } from '../instance/expand-instance.ts';
import { resourceDemandOf, readBytes, type ResourceDemand } from './demand.ts';

/** What an instance or a volume reserves, and where. */
export interface Reservation {
  readonly demand: ResourceDemand;
  /** The member in the object's status. */
  readonly member: string | undefined;
  /** The member that the object is moving to. */
  readonly target: string | undefined;
}

export interface ReservedResources {
  cpus: number;
  memoryBytes: number;
  /** The reserved disk space, by pool. */
  readonly diskBytes: Map<string, number>;
}

/** Returns what an instance reserves. Lowering a limit frees nothing while the instance still runs with the old one. */
export function reservationOfInstance(
  { status }: Instance,
  expanded: Pick<ExpandedInstance, 'devices' | 'resources'>,
  hostBytes = 0,
): Reservation {
  const asked = resourceDemandOf(expanded, hostBytes);
  const { cpus = 0, memoryBytes = 0 } = status?.runsWith ?? {};
  const demand = {
    ...asked,
    cpus: Math.max(asked.cpus, cpus),
    memoryBytes: Math.max(asked.memoryBytes, memoryBytes),
  };
  return { demand, member: status?.member, target: status?.move?.to };
}

export function reservationOfVolume({ spec: { pool, size }, status }: StorageVolume): Reservation {
  const demand = { cpus: 0, memoryBytes: 0, pool, diskBytes: readBytes(size) };
  return { demand, member: status?.member, target: status?.move?.to };
}

/** A moving object reserves resources on both members. */
export function listReservationMembers({ member, target }: Reservation): readonly string[] {
  return (target === member ? [member] : [member, target]).filter((name) => name !== undefined);
}

/** The sums of claims. Placement keeps them up to date; admission adds them up when a limit is raised. */
export class Reservations {
  readonly #byMember = new Map<string, ReservedResources>();
  readonly #bytesByPool = new Map<string, number>();

  /** Always returns the same object for a member, so it reflects claims that are counted later. */
  on(member: string): Readonly<ReservedResources> {
    const known = this.#byMember.get(member);
    if (known !== undefined) return known;
    const reserved: ReservedResources = { cpus: 0, memoryBytes: 0, diskBytes: new Map() };
    this.#byMember.set(member, reserved);
    return reserved;
  }

  /** Each disk counts once, because a move does not copy it. */
  inSharedPool(pool: string): number {
    return this.#bytesByPool.get(pool) ?? 0;
  }

  count(claim: Reservation, change: -1 | 1): void {
    const { cpus, memoryBytes, pool, diskBytes } = claim.demand;
    const members = listReservationMembers(claim);
    if (members.length > 0) this.#bytesByPool.set(pool, this.inSharedPool(pool) + change * diskBytes);
    for (const member of members) {
      const reserved: ReservedResources = this.on(member);
      reserved.cpus += change * cpus;
      reserved.memoryBytes += change * memoryBytes;
      reserved.diskBytes.set(pool, (reserved.diskBytes.get(pool) ?? 0) + change * diskBytes);
    }
  }
}
