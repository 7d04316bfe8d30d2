import { formatAgeOf } from '../../api/formats/human-age.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { PrinterColumn } from '../schema/served-kind.ts';
import { compileJsonPath } from '../../api/formats/json-path.ts';
import { encodeJson } from '../schema/encode-json.ts';

export type ColumnDefinition = Required<Omit<PrinterColumn, 'jsonPath'>>;

export interface Column {
  readonly definition: ColumnDefinition;
  /** Returns the cell's value. `now` is the current time in milliseconds, from which ages are computed. */
  readonly cell: (object: JsonObject, now: number) => unknown;
}

export function printerColumn(column: PrinterColumn): Column {
  const { name, type, jsonPath, format = '', description = '', priority = 0 } = column;
  const find = compileJsonPath(jsonPath);
  return {
    definition: { name, type, format, description, priority },
    cell: (object, now) => formatCell(find(object), type, now),
  };
}

/** A cell is null if there is no value of the column's type. Clients decide how to print that. */
function formatCell(found: readonly unknown[], type: string, now: number): unknown {
  const [first] = found;
  if (first === undefined || (found.length === 1 && first === null)) return null;
  switch (type) {
    case 'string':
      return found.map(printed).join(' ');
    case 'date':
      return formatAgeOf(first, now);
    case 'integer':
      return toInteger(first);
    case 'number':
      return typeof first === 'number' ? first : null;
    case 'boolean':
      return typeof first === 'boolean' ? first : null;
    default:
      return null;
  }
}

function toInteger(value: unknown): unknown {
  if (typeof value === 'bigint') return value;
  return typeof value === 'number' ? Math.trunc(value) : null;
}

function printed(value: unknown): string {
  if (typeof value === 'string') return value;
  return value === undefined ? '' : encodeJson(value);
}
