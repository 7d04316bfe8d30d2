import type { ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import type { TestCluster } from '../cluster.ts';

export const fieldKinds = ['Cluster', 'ClusterLink', 'Member', 'PlacementGroup'] as const;

/** A running cluster, as its administrator reaches it. */
export interface World {
  readonly cluster: TestCluster;
  readonly api: ClusterApi;
  readonly endpoint: ApiEndpoint;
  /** The second cluster, in the tests of links. */
  readonly other?: World | undefined;
  /** Runs after the last case of the subject. */
  readonly cleanUp: AsyncDisposableStack;
}

/** A value, or a function that computes it from what `prepare` has returned. */
export type Given<Context, T> = T | ((context: Context) => T);

interface Change<Context> {
  readonly value: Given<Context, boolean | number | string | readonly string[]>;
  /** Other fields that must change in the same write. */
  readonly alongside?: Given<Context, object>;
}

/** A value that can apply. The expressions match what `observe` returns. */
export interface GoodValue<Context> extends Change<Context> {
  /** Reads a consequence of the field, never the field itself. */
  readonly observe: (context: Context) => Promise<unknown>;
  readonly before: RegExp;
  readonly after: RegExp;
  /** After the change back, if that differs from `before`. `never`: the effect cannot be undone. */
  readonly back?: RegExp | 'never';
}

/** A value that passes the schema and cannot work. It is refused, or it is a problem until the change back. */
export type BadValue<Context> = Change<Context> &
  ({ readonly problem: RegExp } | { readonly refused: RegExp });

export interface FieldCase<Context> {
  /** The path below `spec`. `*` stands for the entries of a list of objects or of a map; the case sets one of them. */
  readonly field: string;
  /** Instead of the subject's object. */
  readonly name?: string;
  /** Merged into the subject's base. `absent`: the change creates the object, and the change back deletes it. */
  readonly base?: Given<Context, object> | 'absent';
  /** The object is rightly not healthy with the base, or also with the good value. */
  readonly unhealthy?: 'base' | 'always';
  /** Runs before the base is applied. */
  readonly arrange?: (context: Context) => Promise<unknown>;
  readonly good?: GoodValue<Context>;
  /** Instead of `good`, where that needs what test hosts lack: the test that shows the effect. */
  readonly shownBy?: string;
  readonly bad?: readonly BadValue<Context>[];
}

/** Fields of one kind that need the same surroundings. Each case works alone, and after those before it. */
export interface Subject<Context extends World> {
  readonly title: string;
  readonly kind: (typeof fieldKinds)[number];
  readonly name: string;
  /** The spec that every case starts from. */
  readonly base?: Given<Context, object>;
  readonly prepare: (world: World) => Promise<Context>;
  readonly cases: readonly FieldCase<Context>[];
}
