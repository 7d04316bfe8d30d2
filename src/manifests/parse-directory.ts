import type { Remark } from '../documents/document-error.ts';
import { createExpansionBudget } from '../documents/limits.ts';
import type { Definition } from './kinds.ts';
import { parseManifest, readObjects, type ManifestText, type ParsedFile } from './parse-manifest.ts';
import type { DirectoryFiles } from './read-directory.ts';
import { createSchemaFinder } from './schemas.ts';

/**
 * A cache of the files that earlier passes have parsed. A file is parsed again only if its text or a kind's definition
 * has changed.
 */
export type ParseCache = WeakMap<ManifestText, Parsed>;

interface Parsed {
  readonly result: ParsedFile;
  /** Identifies the CRDs that the file was parsed with. */
  readonly schemas: string;
  /** How many characters the file took from the expansion budget. */
  readonly chars: number;
}

export function parseDirectory(
  files: DirectoryFiles,
  definitions: readonly Definition[],
  cache: ParseCache,
): readonly (ParsedFile | Remark)[] {
  const budget = createExpansionBudget(
    files.reduce((sum, file) => sum + ('text' in file ? file.text.length : 0), 0),
  );
  const findSchema = createSchemaFinder(definitions);
  const schemas = definitions.map(({ metadata: { uid, generation } }) => `${uid} ${generation}`).join();
  return files.map((file) => {
    if ('problem' in file) return file;
    const [known, before] = [cache.get(file), budget.chars];
    if (known?.schemas === schemas && known.chars <= before) {
      budget.chars -= known.chars;
      return known.result;
    }
    const nodes = parseManifest(file, budget);
    if ('problem' in nodes) return nodes;
    const result = readObjects(nodes, findSchema);
    cache.set(file, { result, schemas, chars: before - budget.chars });
    return result;
  });
}
