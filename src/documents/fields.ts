import { DocumentError, type SourceLocation } from './document-error.ts';
import { childOf, isNull, type Entry, type YamlNode } from './node.ts';
import { readBoolean } from './scalars.ts';
import { describeUnknownKey } from './unknown-key.ts';

/**
 * Reads a map that has no OpenAPI schema, key by key. `finish` refuses the keys that were not asked for. A key without a
 * value counts as absent, and an absent map as empty. Every error is a `DocumentError`.
 */
export class MapFieldReader {
  readonly path: string;
  readonly #node: YamlNode;
  readonly #entries: ReadonlyMap<string, Entry>;
  readonly #asked = new Set<string>();

  /** `path` names the map in messages, and is empty for a whole document. */
  constructor(node: YamlNode, path = '') {
    if (node.kind !== 'mapping' && !isNull(node))
      throw new DocumentError(node, `${path || 'the file'} must be a map`);
    this.path = path;
    this.#node = node;
    this.#entries = node.kind === 'mapping' ? node.entries : new Map();
  }

  /** Returns the key's raw node, for a value that can have several shapes. */
  node(name: string): YamlNode | undefined {
    this.#asked.add(name);
    return childOf(this.#node, name);
  }

  has(name: string): boolean {
    return this.node(name) !== undefined;
  }

  /** Unlike `has`, also true for a key without a value. */
  hasKey(name: string): boolean {
    return this.#entries.has(name);
  }

  /** Returns numbers and booleans as the text that the user typed. */
  text(name: string): string | undefined {
    const node = this.node(name);
    if (node === undefined || node.kind === 'scalar') return node?.text;
    throw this.problem(name, 'must be a string');
  }

  requireText(name: string): string {
    const value = this.text(name);
    if (value === undefined || value === '') throw this.problem(name, 'is missing');
    return value;
  }

  flag(name: string): boolean | undefined {
    const node = this.node(name);
    const value = node?.kind === 'scalar' ? readBoolean(node.text) : undefined;
    if (node !== undefined && value === undefined) throw this.problem(name, 'must be true or false');
    return value;
  }

  textMap(name: string): Readonly<Record<string, string>> {
    const map = this.map(name);
    return Object.fromEntries(map.names().map((key) => [key, map.text(key) ?? '']));
  }

  textList(name: string): readonly string[] {
    return this.items(name).map((item, index) => {
      if (item.kind === 'scalar' && !isNull(item)) return item.text;
      throw new DocumentError(item, `${this.pathOf(name)}[${index}] must be a string`);
    });
  }

  map(name: string): MapFieldReader {
    const absent = { kind: 'scalar', text: '', isPlain: true, ...this.placeOf(name) } as const;
    return new MapFieldReader(this.node(name) ?? absent, this.pathOf(name));
  }

  /** A list of maps. */
  list(name: string): readonly MapFieldReader[] {
    return this.items(name).map((item, index) => new MapFieldReader(item, `${this.pathOf(name)}[${index}]`));
  }

  items(name: string): readonly YamlNode[] {
    const node = this.node(name);
    if (node !== undefined && node.kind !== 'sequence') throw this.problem(name, 'must be a list');
    return node?.items ?? [];
  }

  names(): readonly string[] {
    return [...this.#entries.keys()];
  }

  /** For a key that the format has and Muster does not support. An empty string, list or map is accepted. */
  refuse(name: string, why: string): void {
    const node = this.node(name);
    if (node !== undefined && !isEmpty(node)) throw this.problem(name, why);
  }

  finish(): void {
    const unknown = this.names().find((name) => !this.#asked.has(name));
    if (unknown === undefined) return;
    throw new DocumentError(this.placeOf(unknown), describeUnknownKey(unknown, this.path, [...this.#asked]));
  }

  /** Returns the place of the key, or of the map if it has no such key. */
  placeOf(name: string): Required<SourceLocation> {
    const { file, line } = this.#entries.get(name)?.key ?? this.#node;
    return { file, line };
  }

  pathOf(name: string): string {
    return this.path === '' ? name : `${this.path}.${name}`;
  }

  /** Returns an error such as `p.yaml:3: cluster.enabled must be true or false`. */
  problem(name: string, text: string): DocumentError {
    return new DocumentError(this.placeOf(name), `${this.pathOf(name)} ${text}`);
  }
}

function isEmpty(node: YamlNode): boolean {
  if (node.kind === 'scalar') return node.text === '';
  return (node.kind === 'mapping' ? node.entries.size : node.items.length) === 0;
}
