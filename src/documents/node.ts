import type { SourceLocation } from './document-error.ts';

/** A YAML value before its scalars have types. Aliases share the node of their anchor, and merge keys are applied. */
export type YamlNode = MappingNode | ScalarNode | SequenceNode;

export interface ScalarNode extends Required<SourceLocation> {
  readonly kind: 'scalar';
  /** The scalar as it was written, with quotes and escapes resolved. */
  readonly text: string;
  /** Only an unquoted scalar can be a number, a boolean or null. */
  readonly isPlain: boolean;
}

export interface SequenceNode extends Required<SourceLocation> {
  readonly kind: 'sequence';
  readonly items: readonly YamlNode[];
}

export interface MappingNode extends Required<SourceLocation> {
  readonly kind: 'mapping';
  /** The mapping's entries, by the text of their keys. */
  readonly entries: ReadonlyMap<string, Entry>;
}

export interface Entry {
  readonly key: ScalarNode;
  readonly value: YamlNode;
}

/** Whether there is no value: nothing after the colon, `~` or `null`. */
export function isNull(node: YamlNode): boolean {
  return node.kind === 'scalar' && node.isPlain && /^(|~|null|Null|NULL)$/.test(node.text);
}

/** Returns undefined if `node` is not a mapping, or the key is absent or has no value. */
export function childOf(node: YamlNode | undefined, key: string): YamlNode | undefined {
  const value = node?.kind === 'mapping' ? node.entries.get(key)?.value : undefined;
  return value === undefined || isNull(value) ? undefined : value;
}

/** Returns undefined if `node` is not a scalar. */
export function textOf(node: YamlNode | undefined): string | undefined {
  return node?.kind === 'scalar' ? node.text : undefined;
}
