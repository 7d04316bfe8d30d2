import { isJsonObject } from '../../src/base/json-object.ts';
import { listFineChanges } from './changes.ts';
import { capitalize, formatValue } from './words.ts';

export function isEmptyList(value: unknown): boolean {
  return Array.isArray(value) && value.length === 0;
}

/** Summarizes the values that are set, for the line of a collapsed section. */
export function summarize(value: unknown, maxParts = 8): string {
  if (Array.isArray(value)) {
    const parts = value.slice(0, maxParts).map((item) => summarize(item, maxParts));
    return parts.filter((part) => part !== '').join(value.some(isJsonObject) ? '; ' : ', ');
  }
  if (!isJsonObject(value)) return formatValue(value);
  return listFineChanges({}, value)
    .filter(({ after }) => after !== '')
    .slice(0, maxParts)
    .map(
      ({ path, after }) =>
        `${path.at(-1) ?? ''} ${Array.isArray(after) && after.length > 0 ? summarize(after, maxParts) : formatValue(after)}`,
    )
    .join(', ');
}

/** Rewords the API's Kubernetes-style validation messages, which contain regular expressions. */
export function describeCause(message: string): string {
  const [, given] = /^(invalid value: .*?): \S+ in body should match '/is.exec(message) ?? [];
  if (given !== undefined) return `${capitalize(given)}: see the expected format below the field`;
  const start = message.lastIndexOf('regex used for validation is ');
  return capitalize(start === -1 ? message : `${message.slice(0, start).replace(/[, ]+$/, '')})`);
}

/** A field's description without the equivalent key of LXD or Incus, which the YAML editor still shows. */
export function toHint(description = ''): string {
  return description.replace(/(?<=\.) (?:LXD|Incus): .*$/s, '');
}

export function formatChoice(value: unknown): string {
  return typeof value === 'boolean' ? (value ? 'Yes' : 'No') : formatValue(value);
}
