import type { KubernetesObject } from '../../api/meta.ts';
import { withoutManagedFields } from '../../api/without-managed-fields.ts';
import { formatYaml } from './yaml.ts';
import { formatTable } from '../../base/format-table.ts';
import { sanitizeLine, sanitizeLines } from '../../base/sanitize-line.ts';
import { confineError } from '../../base/confine-error.ts';

export type OutputForm = 'csv' | 'json' | 'name' | 'table' | 'wide' | 'yaml';

export interface Column<T> {
  readonly title: string;
  readonly cell: (object: T) => string | undefined;
  /** Whether the column is shown only with `--output wide`. */
  readonly isWide?: boolean;
}

// Terminal control characters and bidirectional overrides. Tabs, line ends and joiners are kept as text.
const unsafe = /\r(?!\n)|[^\P{Cc}\t\n\r]|[\p{Cs}\u202a-\u202e\u2066-\u2069]/gu;
// Spreadsheets skip leading blanks, and some take the full-width signs too.
const formulaStart = /^[\s\p{Cf}]*[=+\-@\uff1d\uff0b\uff0d\uff20]|^[\t\r]/u;
const harmless = /^(-|[-+]?\d+(\.\d+)?%?)$/;

/** Formats one object. As a table, it is a list with one row. */
export function formatObject<T extends KubernetesObject>(
  object: T,
  columns: readonly Column<T>[],
  form: OutputForm,
): string {
  if (form !== 'json' && form !== 'yaml') return formatObjects([object], columns, form);
  return formatJsonOrYaml(withoutManagedFields(object), form);
}

/** Formats a list in the requested output format. */
export function formatObjects<T extends KubernetesObject>(
  objects: readonly T[],
  columns: readonly Column<T>[],
  form: OutputForm,
): string {
  const rowsOf = (shown: readonly Column<T>[]) =>
    objects.map((object) =>
      shown.map(({ cell }) =>
        confineError(
          object,
          () => cell(object) ?? '',
          () => '<error>',
        ),
      ),
    );
  switch (form) {
    case 'json':
    case 'yaml':
      return formatJsonOrYaml(
        { apiVersion: 'v1', kind: 'List', items: objects.map(withoutManagedFields) },
        form,
      );
    case 'name':
      return objects.map((object) => `${nameOf(object)}\n`).join('');
    case 'csv':
      return formatCsv(rowsOf(columns.filter(({ isWide = false }) => !isWide)));
    case 'table':
    case 'wide': {
      const shown = columns.filter(({ isWide = false }) => form === 'wide' || !isWide);
      const titles = shown.map(({ title }) => title);
      return `${formatTable(titles, rowsOf(shown))}\n`;
    }
  }
}

export function formatJsonOrYaml(content: object, form: 'json' | 'yaml'): string {
  return form === 'json' ? sanitizeLines(`${JSON.stringify(content, undefined, 2)}\n`) : formatYaml(content);
}

/** The form that kubectl prints and accepts: `instance.muster.dev/web`. */
function nameOf({ apiVersion, kind, metadata }: KubernetesObject): string {
  const [group, version] = apiVersion.split('/');
  const suffix = version === undefined ? '' : `.${group}`;
  return `${kind.toLowerCase()}${suffix}/${metadata.name}`;
}

/** RFC 4180, with LF after each row. Text that a spreadsheet would run as a formula gets a leading apostrophe. */
export function formatCsv(rows: readonly (readonly string[])[]): string {
  return rows.map((row) => `${row.map(formatCell).join(',')}\n`).join('');
}

function formatCell(text: string): string {
  const guard = formulaStart.test(text) && !harmless.test(text) ? "'" : '';
  const cell = guard + text.replace(unsafe, sanitizeLine);
  return /[",\n]/.test(cell) ? `"${cell.replaceAll('"', '""')}"` : cell;
}
