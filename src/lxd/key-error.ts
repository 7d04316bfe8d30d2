import { UsageError } from '../base/usage-error.ts';
import { DocumentError, type SourceLocation } from '../documents/document-error.ts';
import type { YamlNode } from '../documents/node.ts';

/** Map keys and list indexes, from the top of a document. */
export type KeyPath = readonly string[];

/** One key of an LXD object cannot be translated. */
export class KeyError extends UsageError {
  readonly path: KeyPath;

  constructor(path: KeyPath, message: string) {
    super(message);
    this.path = path;
  }
}

/** Runs `read`, and rethrows its `UsageError` as a `KeyError` below `path`, with `prefix` before the message. */
export function withKeyErrorPath<T>(path: KeyPath, read: () => T, prefix = ''): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof UsageError) || error instanceof DocumentError) throw error;
    throw new KeyError([...path, ...(error instanceof KeyError ? error.path : [])], prefix + error.message);
  }
}

/** Runs `read`, and gives its `KeyError` the file and line that the key has in `node`. */
export function withKeyErrorLocation<T>(node: YamlNode | undefined, read: () => T): T {
  try {
    return read();
  } catch (error) {
    if (!(error instanceof KeyError) || node === undefined) throw error;
    throw new DocumentError(findKeyLocation(node, error.path), error.message);
  }
}

/** Returns the place of the key, or of its nearest ancestor that the document has. */
export function findKeyLocation(
  node: YamlNode,
  [first, ...rest]: KeyPath,
  found: SourceLocation = node,
): SourceLocation {
  if (first === undefined || node.kind === 'scalar') return found;
  const entry = node.kind === 'mapping' ? node.entries.get(first) : undefined;
  const child = node.kind === 'mapping' ? entry?.value : node.items[Number(first)];
  return child === undefined ? found : findKeyLocation(child, rest, entry?.key ?? child);
}
