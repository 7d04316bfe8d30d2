import type { KindSchema } from '../schema/kind-schema.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import type { TableBuilder } from '../table/table.ts';
import type { ObjectCodec } from './object-codec.ts';

/** One kind in one version, ready to be served: its description, its schema and its place in the store. */
export interface ResourceKind {
  readonly served: ServedKind;
  readonly schema: KindSchema;
  readonly prefix: string;
  readonly apiVersion: string;
  /** The version in which objects are stored. */
  readonly storedApiVersion: string;
  readonly codec: ObjectCodec;
  readonly tabulator: TableBuilder;
  /** Its CRD is being deleted. */
  readonly isTerminating?: boolean;
}
