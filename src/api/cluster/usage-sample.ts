/** One entry of `history` in the `state` of an Instance or Member. Rates are averages since the previous entry. */
export interface UsageSample {
  readonly atMs: number;
  /** The average number of busy CPUs. */
  readonly cpuCount: number;
  readonly memoryBytes: number;
  readonly processCount: number;
  readonly bytesPerSecond: Readonly<Record<'read' | 'received' | 'sent' | 'written', number>>;
}

/** The current usage of a member and its instances: its `state` with `samples=true`. */
export interface MemberSamples {
  readonly host: UsageSample;
  readonly instances: readonly {
    readonly uid: string;
    readonly namespace: string;
    readonly sample: UsageSample;
  }[];
}

/** A virtual resource with the current usage of all instances and members. Reading it requires `list` permission. */
export const usages = { plural: 'usages' };
