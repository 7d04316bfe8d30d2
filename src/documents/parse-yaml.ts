import { buildNodes } from './build-nodes.ts';
import { DocumentError } from './document-error.ts';
import { createExpansionBudget, describeOversize, maxFileBytes } from './limits.ts';
import { isNull, type YamlNode } from './node.ts';
import { readYamlEvents, type EventStream } from './read-yaml-events.ts';

/** Parses YAML or JSON, and leaves out empty documents. Several files can share one `budget`. Throws a `DocumentError`. */
export function parseDocuments(
  text: string,
  file: string,
  budget = createExpansionBudget(text.length),
  read = (): EventStream => readYamlEvents(text, file),
): readonly YamlNode[] {
  if (text.length > maxFileBytes) throw new DocumentError({ file }, describeOversize());
  return buildNodes(read(), file, budget).filter((document) => !isNull(document));
}

/** Parses a file of one document. An empty file gives a null node. */
export function parseDocument(text: string, file: string): YamlNode {
  const [first, second] = parseDocuments(text, file);
  if (second !== undefined)
    throw new DocumentError(second, 'a second YAML document starts here; expected one');
  return first ?? { kind: 'scalar', text: '', isPlain: true, file, line: 1 };
}
