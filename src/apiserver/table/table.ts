import { apiError } from '../../api/api-error.ts';
import { valueAt, type JsonObject } from '../../base/json-object.ts';
import type { ServedKind } from '../schema/served-kind.ts';
import type { ColumnDefinition } from './column.ts';
import { columnsOf } from './columns-of.ts';
import { toPartialObjectMetadata, toMetadataWithoutManagedFields } from './partial-object-metadata.ts';
import { confineError } from '../../base/confine-error.ts';
import { metadataOf } from '../registry/metadata-of.ts';

export type IncludeObject = 'Metadata' | 'None' | 'Object';

export interface TableRequest {
  readonly includeObject: IncludeObject;
  /** `meta.k8s.io/v1`, or `v1beta1` for old clients. */
  readonly apiVersion: string;
  /** The current time in milliseconds, from which ages are computed. */
  readonly now: number;
  /** Omits managedFields from each row's metadata. */
  readonly hidesOwners?: boolean;
}

/** Converts objects of one kind to rows. Cached with the kind, because compiling its columns is slow. */
export interface TableBuilder {
  /** `metadata` is that of the list or, for a single object, its resourceVersion. */
  table(objects: readonly JsonObject[], metadata: JsonObject, request: TableRequest): JsonObject;
  /** One event of a watch; only the first carries the columns. */
  watchTable(object: JsonObject, isFirst: boolean, request: TableRequest): JsonObject;
  /** The column definitions, for callers that stream a table. */
  readonly columnDefinitions: readonly ColumnDefinition[];
  cells(object: JsonObject, now: number): readonly unknown[];
}

export function createTableBuilder(kind: ServedKind): TableBuilder {
  const columns = columnsOf(kind);
  const columnDefinitions = columns.map(({ definition }) => definition);
  const cells = (object: JsonObject, now: number): readonly unknown[] =>
    columns.map(({ cell }) =>
      confineError(
        { kind: kind.kind, metadata: metadataOf(object) },
        () => cell(object, now),
        () => null,
      ),
    );
  const buildRow = (object: JsonObject, request: TableRequest): JsonObject => ({
    cells: cells(object, request.now),
    object: includedObject(object, request),
  });
  return {
    columnDefinitions,
    cells,
    table: (objects, metadata, request) => ({
      kind: 'Table',
      apiVersion: request.apiVersion,
      metadata,
      columnDefinitions,
      rows: objects.map((object) => buildRow(object, request)),
    }),
    watchTable: (object, isFirst, request) => ({
      kind: 'Table',
      apiVersion: request.apiVersion,
      metadata: { resourceVersion: valueAt(object, ['metadata', 'resourceVersion']) ?? '' },
      columnDefinitions: isFirst ? columnDefinitions : null,
      rows: [buildRow(object, request)],
    }),
  };
}

/** Reads the query parameter; absent means Metadata. */
export function parseIncludeObject(text: string | null | undefined): IncludeObject {
  switch (text) {
    case undefined:
    case null:
    case '':
    case 'Metadata':
      return 'Metadata';
    case 'None':
    case 'Object':
      return text;
    default:
      throw apiError('BadRequest', `unrecognized includeObject value: "${text}"`);
  }
}

function includedObject(
  object: JsonObject,
  { includeObject, apiVersion, hidesOwners = false }: TableRequest,
): unknown {
  switch (includeObject) {
    case 'None':
      return null;
    case 'Object':
      return object;
    case 'Metadata':
      return hidesOwners
        ? toMetadataWithoutManagedFields(object, apiVersion)
        : toPartialObjectMetadata(object, apiVersion);
  }
}
