import type { OvsdbAtom, Row, Table, OvsdbValue } from './rows.ts';

/** A row with our marker, with its columns in RFC 7047 format. */
export interface ExistingManagedRow {
  readonly table: Table;
  readonly uuid: string;
  readonly key: string;
  readonly columns: Readonly<Record<string, unknown>>;
}

export type OvsdbOperation = Readonly<Record<string, unknown>>;

export const rowKeyExternalId = 'muster-key';

/**
 * Returns the operations of one transaction that bring an owner's rows to the desired state; none if they already match.
 * `marks` go into the external_ids of each new row, and identify it later.
 */
export function planTransaction(
  roots: readonly Row[],
  found: readonly ExistingManagedRow[],
  marks: Readonly<Record<string, string>>,
): readonly OvsdbOperation[] {
  const wanted = collect(roots, new Map());
  const known = new Map(found.map((one) => [idOf(one), one]));
  const names = new Map([...wanted.keys()].map((id, index) => [id, `row${index}`]));
  const encodeAtom = (atom: OvsdbAtom): unknown => {
    if (typeof atom !== 'object') return atom;
    const uuid = known.get(idOf(atom))?.uuid;
    return uuid === undefined ? ['named-uuid', names.get(idOf(atom))] : ['uuid', uuid];
  };
  const encode = (value: OvsdbValue): unknown => {
    if (typeof value !== 'object' || 'table' in value) return encodeAtom(value);
    return 'size' in value ? ['map', [...value]] : ['set', [...new Set(value)].map(encodeAtom)];
  };
  const writes = [...wanted].flatMap(([id, { table, key, columns }]): OvsdbOperation[] => {
    const encoded = Object.entries(columns).map(([name, value]) => [name, encode(value)] as const);
    const there = known.get(id);
    if (there === undefined) {
      const ids = ['map', Object.entries({ ...marks, [rowKeyExternalId]: key })];
      return [
        {
          op: 'insert',
          table,
          'uuid-name': names.get(id),
          row: { ...Object.fromEntries(encoded), external_ids: ids },
        },
      ];
    }
    const changed = encoded.filter(([name, value]) => spell(value) !== spell(there.columns[name]));
    return changed.length === 0
      ? []
      : [{ op: 'update', table, where: whereIs(there), row: Object.fromEntries(changed) }];
  });
  // The stale rows include a second row with the same key, which an abandoned write can leave behind.
  const stale = found.filter((one) => !wanted.has(idOf(one)) || known.get(idOf(one)) !== one);
  return [...stale.map((one) => ({ op: 'delete', table: one.table, where: whereIs(one) })), ...writes];
}

function collect(values: Iterable<OvsdbValue>, into: Map<string, Row>): ReadonlyMap<string, Row> {
  for (const value of values) {
    if (typeof value !== 'object' || 'size' in value) continue;
    if (!('table' in value)) collect(value, into);
    else if (!into.has(idOf(value))) collect(Object.values(value.columns), into.set(idOf(value), value));
  }
  return into;
}

function idOf({ table, key }: Pick<Row, 'key' | 'table'>): string {
  return `${table} ${key}`;
}

function whereIs({ uuid }: ExistingManagedRow): unknown {
  return [['_uuid', '==', ['uuid', uuid]]];
}

/** Returns a canonical form for comparison: the database keeps no order, and writes a set of one as the bare element. */
function spell(datum: unknown): string {
  const isMany = Array.isArray(datum) && (datum[0] === 'set' || datum[0] === 'map');
  const items = isMany ? (datum[1] as readonly unknown[]) : [datum]; // RFC 7047's format for a set
  return items
    .map((item) => JSON.stringify(item))
    .toSorted()
    .join();
}
