import type { Effect } from '../api/plan.ts';
import { listChangedFields } from '../apiserver/audit/changed-fields.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { formatTruncatedNames } from '../reconcilers/in-use.ts';

const maxFields = 50;
const longestPath = 200;

/** Names the fields as the audit log does. */
export function describeChangedFields(before: object, after: object): Effect | undefined {
  const paths = listChangedFields(before, after).map((path) => sanitizeAndTruncateLine(path, longestPath));
  return paths.length === 0
    ? undefined
    : { type: 'Change', fields: paths.slice(0, maxFields), message: formatTruncatedNames(paths) };
}
