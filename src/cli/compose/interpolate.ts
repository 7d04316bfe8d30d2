import { isJsonObject } from '../../base/json-object.ts';
import { UsageError } from '../usage-error.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

/** Tells of a key that has no counterpart, or not quite. */
export type Note = (key: string, why: string) => void;

// A default may be a variable itself.
const reference = /\$(?:\$|([A-Za-z_]\w*)|\{([A-Za-z_]\w*)(?:(:?)([-+?])((?:[^{}]|\{[^{}]*\})*))?\})/g;

/** Fills `$NAME`, `${NAME:-default}` and their kin into every value, as Compose does. */
export function interpolate(value: unknown, variables: Variables, note: Note, path = ''): unknown {
  if (typeof value === 'string') return fill(value, variables, (why) => note(path, why));
  if (Array.isArray(value)) return value.map((one) => interpolate(one, variables, note, path));
  if (!isJsonObject(value)) return value;
  return Object.fromEntries(
    listEntries(value).map(([key, one]) => [
      key,
      interpolate(one, variables, note, path === '' ? key : `${path}.${key}`),
    ]),
  );
}

/** Our parser leaves YAML's merge key as it stands, and Compose files use it a lot. What comes later in the answer wins. */
function listEntries({
  '<<': merged,
  ...own
}: Readonly<Record<string, unknown>>): readonly [string, unknown][] {
  return [...[merged].flat().filter(isJsonObject).toReversed().flatMap(listEntries), ...Object.entries(own)];
}

function fill(text: string, variables: Variables, note: (why: string) => void): string {
  return text.replaceAll(reference, (_, ...parts: readonly (string | undefined)[]) => {
    const [bare, braced, colon, operator, other = ''] = parts;
    const name = bare ?? braced;
    if (name === undefined) return '$';
    const found = Object.hasOwn(variables, name) ? variables[name] : undefined;
    const value = colon === ':' && found === '' ? undefined : found;
    if (operator === '+') return value === undefined ? '' : fill(other, variables, note);
    if (value !== undefined) return value;
    if (operator === '?') throw new UsageError(`the variable ${name} is not set: ${other}`);
    if (operator === undefined) note(`the variable ${name} is not set; using an empty string`);
    return fill(other, variables, note);
  });
}
