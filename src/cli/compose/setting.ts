import type { InstanceSpec } from '../../api/generated/instance.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { DocumentError } from '../../documents/document-error.ts';
import type { MapFieldReader } from '../../documents/fields.ts';
import { isNull, type ScalarNode, type YamlNode } from '../../documents/node.ts';
import { readBoolean } from '../../documents/scalars.ts';

export interface Project {
  /** The top level of the Compose file. */
  readonly fields: MapFieldReader;
  /** The absolute path of the directory against which the Compose file's relative paths are resolved. */
  readonly directory: string;
  /** The directory that `~` expands to. */
  readonly home: string;
  /** The services that are not restarted after they succeed. */
  readonly oneShots: ReadonlySet<string>;
}

/** One key of a service that has a value. */
export interface Setting {
  /** Another service waits for this one to complete. */
  readonly isOneShot?: boolean;
  readonly node: YamlNode;
  /** The key's path in the Compose file, such as `services.web.ports`. */
  readonly path: string;
  readonly project: Project;
  /** The translation so far. */
  readonly spec: InstanceSpec;
  /** Reports a setting that is left out, or that works differently. */
  readonly note: (text: string) => void;
}

export type Rule = (setting: Setting) => void;

type Value = Pick<Setting, 'node' | 'path'>;

export function readText({ node, path }: Value): string {
  if (node.kind !== 'scalar' || isNull(node)) throw new DocumentError(node, `${path} must be a string`);
  return node.text;
}

export function readFlag({ node, path }: Value): boolean {
  const value = node.kind === 'scalar' ? readBoolean(node.text) : undefined;
  if (value === undefined) throw new DocumentError(node, `${path} must be true or false`);
  return value;
}

/** A single string counts as a list of one. */
export function listItems({ node, path }: Value): readonly Value[] {
  if (node.kind === 'mapping') throw new DocumentError(node, `${path} must be a list`);
  if (node.kind === 'scalar') return [{ node, path }];
  return node.items.map((item, index) => ({ node: item, path: `${path}[${index}]` }));
}

export function listTexts(value: Value): readonly string[] {
  return listItems(value).map(readText);
}

/** Reads a map, or a list of `NAME=VALUE`. The value is undefined for a name alone. */
export function readKeyValuePairs({
  node,
  path,
}: Value): readonly (readonly [string, ScalarNode | undefined])[] {
  if (node.kind === 'mapping') {
    return [...node.entries].map(([name, { value }]) => {
      if (value.kind !== 'scalar')
        throw new DocumentError(value, `${path}.${sanitizeAndTruncateLine(name, 80)} must be a string`);
      return [name, isNull(value) ? undefined : value];
    });
  }
  return listItems({ node, path }).map((item) => {
    const [name = '', text] = readText(item).split(/=(.*)/s);
    return [name, text === undefined ? undefined : { ...item.node, kind: 'scalar', isPlain: false, text }];
  });
}

/** Returns the keys that have a value, except extensions and those that the caller handles. */
export function listUnhandledKeys(fields: MapFieldReader, handled: readonly string[]): readonly string[] {
  return fields
    .names()
    .filter((name) => !handled.includes(name) && !name.startsWith('x-') && fields.has(name));
}

/** Quotes a user's value for a note. */
export function quote(text: string): string {
  return JSON.stringify(sanitizeAndTruncateLine(text, 200));
}
