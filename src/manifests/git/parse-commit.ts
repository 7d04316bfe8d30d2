import { setImmediate as letOthersWork } from 'node:timers/promises';
import { customResourceDefinitions } from '../../api/builtin.ts';
import type { GitContent } from '../../api/cluster/git.ts';
import type { Remark } from '../../documents/document-error.ts';
import { createExpansionBudget, type ExpansionBudget } from '../../documents/limits.ts';
import { childOf, textOf } from '../../documents/node.ts';
import type { Definition } from '../kinds.ts';
import {
  parseManifest,
  readObjects,
  type ManifestNodes,
  type ManifestText,
  type ParsedFile,
} from '../parse-manifest.ts';
import { createSchemaFinder } from '../schemas.ts';

export interface ParsedCommit extends Pick<GitContent, 'isBuilt'> {
  readonly files: readonly (ParsedFile | Remark)[];
}

// The API's own limit for YAML. Parsing blocks this member from serving requests.
const maxChars = 1024 * 1024;
const maxObjects = 2_000;
// Git allows file names of any length, and each object is annotated with the name of its file.
const longestPath = 4_096;

/** `definitions` are the cluster's CRDs. CRDs in the commit override them. */
export async function parseCommit(
  { files, isBuilt }: Omit<GitContent, 'commit'>,
  definitions: readonly Definition[],
  { isAsKubectl = false } = {},
): Promise<ParsedCommit> {
  const budget = createExpansionBudget(files.reduce((sum, { text }) => sum + text.length, 0));
  const parsed: (ManifestNodes | Remark)[] = [];
  let count = 0;
  for (const manifest of files) {
    const found = await parsePieces({ ...manifest, isChosen: isAsKubectl }, isBuilt, budget);
    count += 'nodes' in found ? found.nodes.length : 0;
    if (count > maxObjects) {
      const problem = `there are more than ${maxObjects} objects: split the directory among several GitRepositories`;
      return { files: [{ file: manifest.file, problem }], isBuilt };
    }
    parsed.push(found);
  }
  const findSchema = createSchemaFinder([...definitions, ...listOwnDefinitions(parsed)]);
  return {
    files: parsed.map((one) => ('nodes' in one ? readObjects(one, findSchema, isAsKubectl) : one)),
    isBuilt,
  };
}

function listOwnDefinitions(parsed: readonly (ManifestNodes | Remark)[]): readonly Definition[] {
  const nodes = parsed
    .flatMap((one) => ('nodes' in one ? one.nodes : []))
    .filter((node) => textOf(childOf(node, 'kind')) === customResourceDefinitions.kind);
  return readObjects({ file: '', nodes, warnings: [] }, createSchemaFinder([])).objects.map(
    ({ object }) => object,
  );
}

async function parsePieces(
  manifest: ManifestText,
  isBuilt: boolean,
  budget: ExpansionBudget,
): Promise<ManifestNodes | Remark> {
  const { file, text } = manifest;
  if (file.length > longestPath)
    return { file: file.slice(0, 200), problem: `its name has more than ${longestPath} characters` };
  const pieces: ManifestNodes[] = [];
  for (const piece of isBuilt ? text.split(/^---$/m) : [text]) {
    if (piece.length > maxChars) return { file, problem: 'it has a document larger than 1 MiB' };
    await letOthersWork();
    const parsed = parseManifest({ ...manifest, text: piece }, budget);
    if ('problem' in parsed) return parsed;
    pieces.push(parsed);
  }
  return {
    file,
    nodes: pieces.flatMap(({ nodes }) => nodes),
    warnings: pieces.flatMap(({ warnings }) => warnings),
  };
}
