import { customResourceDefinitions } from '../../api/builtin.ts';
import type { GitContent } from '../../api/cluster/git.ts';
import { systemClock } from '../../base/clock.ts';
import { maxJsonValues } from '../../base/json-limits.ts';
import { createEventLoopYielder } from '../../base/pacer.ts';
import type { Diagnostic } from '../../documents/document-error.ts';
import { createExpansionBudget, type ExpansionBudget } from '../../documents/limits.ts';
import { childOf, textOf, type YamlNode } from '../../documents/node.ts';
import { standardInput } from '../../documents/read-text.ts';
import { readYamlEventsAsync } from '../../documents/read-yaml-events.ts';
import { decryptManifest, type DecryptionKeys, type MacPolicy } from '../decrypt-manifest.ts';
import type { KindDefinition } from '../kinds.ts';
import {
  listManifestObjects,
  readManifestDocuments,
  readObjects,
  type ManifestNodes,
  type ManifestText,
  type ParsedFile,
} from '../parse-manifest.ts';
import { createSchemaFinder, type FindSchema } from '../schemas.ts';

export interface ParsedCommit extends Pick<GitContent, 'isBuilt'> {
  readonly files: readonly (ParsedFile | Diagnostic)[];
  /** The documents that are left out of their files, because they cannot be decrypted. */
  readonly undecrypted: readonly Diagnostic[];
}

interface ParseOptions {
  readonly keys: DecryptionKeys;
  readonly isAsKubectl?: boolean;
}

interface Parsing {
  readonly isBuilt: boolean;
  readonly keys: DecryptionKeys;
  readonly budget: ExpansionBudget;
  readonly pace: Pace;
  readonly undecrypted: Diagnostic[];
}

// The size limit is the API's own limit for YAML, because parsing blocks this member from serving requests.
const maxChars = 1024 * 1024;
const maxObjects = 2_000;
// The path is limited because Git allows file names of any length, and each object is annotated with the name of its
// file.
const longestPath = 4_096;

/** `definitions` are the cluster's CRDs. CRDs in the commit override them. */
export async function parseCommit(
  { files, isBuilt }: Omit<GitContent, 'commit'>,
  definitions: readonly KindDefinition[],
  { keys, isAsKubectl = false }: ParseOptions,
): Promise<ParsedCommit> {
  const budget = createExpansionBudget(files.reduce((sum, { text }) => sum + text.length, 0));
  const pace = createEventLoopYielder(systemClock);
  const parsed: (ManifestNodes | Diagnostic)[] = [];
  const undecrypted: Diagnostic[] = [];
  const parsing = { isBuilt, keys, budget, pace, undecrypted };
  let count = 0;
  for (const manifest of files) {
    const found = await parsePieces({ ...manifest, isChosen: isAsKubectl }, parsing);
    count += 'nodes' in found ? found.nodes.length : 0;
    if (count + undecrypted.length > maxObjects) {
      const problem = `there are more than ${maxObjects} objects: split the directory among several GitRepositories`;
      return { files: [{ file: manifest.file, problem }], isBuilt, undecrypted: [] };
    }
    parsed.push(found);
  }
  const findSchema = createSchemaFinder([...definitions, ...(await listOwnDefinitions(parsed, pace))]);
  const read = [];
  for (const one of parsed)
    read.push('nodes' in one ? await readInTurns(one, findSchema, isAsKubectl, pace) : one);
  return { files: read, isBuilt, undecrypted };
}

type Pace = () => Promise<void>;

async function readInTurns(
  { file, nodes, warnings }: ManifestNodes,
  findSchema: FindSchema,
  isAsKubectl: boolean,
  pace: Pace,
): Promise<ParsedFile> {
  const parts = [];
  for (const node of nodes) {
    await pace();
    parts.push(readObjects({ file, nodes: [node], warnings: [] }, findSchema, isAsKubectl));
  }
  return {
    file,
    objects: parts.flatMap((one) => one.objects),
    warnings: [...warnings, ...parts.flatMap((one) => one.warnings)],
  };
}

async function listOwnDefinitions(
  parsed: readonly (ManifestNodes | Diagnostic)[],
  pace: Pace,
): Promise<readonly KindDefinition[]> {
  const nodes = parsed
    .flatMap((one) => ('nodes' in one ? one.nodes : []))
    .filter((node) => textOf(childOf(node, 'kind')) === customResourceDefinitions.kind);
  const { objects } = await readInTurns(
    { file: '', nodes, warnings: [] },
    createSchemaFinder([]),
    false,
    pace,
  );
  return objects.map(({ object }) => object);
}

async function parsePieces(
  manifest: ManifestText,
  { isBuilt, keys, budget, pace, undecrypted }: Parsing,
): Promise<ManifestNodes | Diagnostic> {
  const { file, text } = manifest;
  if (file.length > longestPath)
    return { file: file.slice(0, 200), problem: `its name has more than ${longestPath} characters` };
  const pieces: ManifestNodes[] = [];
  for (const piece of isBuilt ? text.split(/^---$/m) : [text]) {
    if (piece.length > maxChars) return { file, problem: 'it has a document larger than 1 MiB' };
    await pace();
    const read = readManifestDocuments(
      { ...manifest, text: piece },
      budget,
      await readYamlEventsAsync(piece, file, pace),
    );
    if ('problem' in read) return read;
    const decrypted = await decryptManifest(read, keys, chooseMacPolicy(file, isBuilt));
    undecrypted.push(...decrypted.problems);
    const parsed = listManifestObjects(decrypted);
    if ('problem' in parsed) return parsed;
    const large = parsed.nodes.find((node) => countValues(node) > maxJsonValues);
    if (large !== undefined)
      return {
        file,
        line: large.line,
        problem: `the object has more than ${maxJsonValues} fields and items`,
      };
    pieces.push(parsed);
  }
  return {
    file,
    nodes: pieces.flatMap(({ nodes }) => nodes),
    warnings: pieces.flatMap(({ warnings }) => warnings),
  };
}

function chooseMacPolicy(file: string, isBuilt: boolean): MacPolicy {
  if (isBuilt) return 'skip';
  return file === standardInput ? 'warn' : 'require';
}

/** Counts the values of a document, with its aliases expanded. */
function countValues(node: YamlNode): number {
  if (node.kind === 'scalar') return 1;
  if (node.kind === 'sequence') return node.items.reduce((sum, item) => sum + countValues(item), 1);
  return node.entries.values().reduce((sum, { value }) => sum + countValues(value), 1);
}
