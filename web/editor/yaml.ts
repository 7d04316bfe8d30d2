import { dump, loadAll } from 'js-yaml';

import { findNoBreakSpace, noBreakSpaceProblem } from '../../src/base/find-no-break-space.ts';
import { isJsonObject, type JsonObject } from '../../src/base/json-object.ts';

export function formatYaml(value: unknown): string {
  return dump(value, { lineWidth: -1, noRefs: true });
}

export type Parsed =
  { readonly documents: readonly JsonObject[] } | { readonly error: string; readonly line: number };

export function parseYaml(text: string): Parsed {
  try {
    // Aliases are limited, because nested ones can expand to gigabytes.
    const all = loadAll(text, { maxAliases: 20 }).filter((one) => one !== null && one !== undefined);
    const documents = all.filter(isJsonObject);
    if (documents.length === all.length) return { documents };
    return { error: 'Each document must be an object with apiVersion, kind and metadata.', line: 0 };
  } catch (error) {
    const { reason, message, mark } = error as { reason?: string; message: string; mark?: { line: number } }; // the error type of js-yaml
    const spaceLine = findNoBreakSpace(text, mark?.line ?? 0);
    const line = spaceLine ?? mark?.line ?? 0;
    const problem = spaceLine === undefined ? (reason ?? message) : noBreakSpaceProblem;
    return { error: `Invalid YAML on line ${line + 1}: ${problem}.`, line };
  }
}
