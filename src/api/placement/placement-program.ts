export type PlacementReason = 'evacuation' | 'healing' | 'move' | 'new' | 'rebalance';

/** What an expression of the administrator's placement program sees. */
export interface ProgramInput {
  readonly reason: PlacementReason;
  readonly instance: {
    readonly name: string;
    /** `namespace` is a reserved word of CEL; this is LXD's word for it. */
    readonly project: string;
    readonly type: string;
    readonly image: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly cpus: number;
    readonly memoryBytes: number;
  };
  readonly member: {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly groups: readonly string[];
    readonly instanceCount: number;
    readonly cpus: number;
    readonly memoryBytes: number;
    readonly reservedCpus: number;
    readonly reservedMemoryBytes: number;
  };
}

/** Neither step throws: what went wrong is the answer. A filter answers 1 or 0. */
export type CompileExpression = (
  source: string,
  role: 'filter' | 'score',
) => (input: ProgramInput) => number | { readonly problem: string };
