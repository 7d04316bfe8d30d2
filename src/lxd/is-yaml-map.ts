import { DocumentError } from '../documents/document-error.ts';
import { parseDocuments } from '../documents/parse-yaml.ts';
import { readYamlEvents } from '../documents/read-yaml-events.ts';

/** LXD's check of cloud-init's data. An empty document passes, and so does a key that occurs twice. */
export function isYamlMap(text: string): boolean {
  const events = attempt(() => readYamlEvents(text, ''));
  if (events === undefined) return false;
  const [first] = attempt(() => parseDocuments(text, '', undefined, () => events)) ?? [];
  return first === undefined || first.kind === 'mapping';
}

function attempt<T>(parse: () => T): T | undefined {
  try {
    return parse();
  } catch (error) {
    if (!(error instanceof DocumentError)) throw error;
    return undefined;
  }
}
