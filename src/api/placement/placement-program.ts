export type PlacementReason = 'evacuation' | 'healing' | 'move' | 'new' | 'rebalance';

/** The variables of a placement program's expressions. */
export interface ProgramInput {
  readonly reason: PlacementReason;
  readonly instance: {
    readonly name: string;
    /** The namespace, under LXD's name, because `namespace` is reserved in CEL. */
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

/** Compiles a placement expression. Compile and evaluation errors are returned as `problem`. A filter evaluates to 1 or 0. */
export type CompileExpression = (
  source: string,
  role: 'filter' | 'score',
) => (input: ProgramInput) => number | { readonly problem: string };
