/** One entry of `history` in the `state` of an Instance or a Member. Rates are means since the entry before. */
export interface UsageSample {
  readonly atMs: number;
  /** How many processors were busy. */
  readonly cpuCount: number;
  readonly memoryBytes: number;
  readonly processCount: number;
  readonly bytesPerSecond: Readonly<Record<'read' | 'received' | 'sent' | 'written', number>>;
}

/** What a member and the instances that run on it use now: its `state` with `samples=true`. */
export interface MemberSamples {
  readonly host: UsageSample;
  readonly instances: readonly {
    readonly uid: string;
    readonly namespace: string;
    readonly sample: UsageSample;
  }[];
}

/** Answers what all instances and members use now. Nothing is stored there; asking takes the right to list it. */
export const usages = { plural: 'usages' };
