import { setImmediate as letOthersWork } from 'node:timers/promises';
import type { GitContent } from '../../api/cluster/git.ts';
import { ensureSpace, parseManifest, type ManifestObject, type BodyQuota } from '../parse-manifest.ts';
import type { FileProblem, ParsedFile } from '../plan-directory.ts';

export interface ParsedCommit extends Pick<GitContent, 'isBuilt'> {
  readonly files: readonly (FileProblem | ParsedFile)[];
}

// As much as the API takes of YAML: while it is read, this member serves nobody.
const mostChars = 1024 * 1024;
const mostObjects = 2_000;
// Git takes names of any length, and each object carries that of its file.
const longestPath = 4_096;

export async function parseCommit({ files, isBuilt }: Omit<GitContent, 'commit'>): Promise<ParsedCommit> {
  const capacity = ensureSpace(files.reduce((sum, { text }) => sum + text.length, 0));
  const parsed: (FileProblem | ParsedFile)[] = [];
  let count = 0;
  for (const { file, text } of files) {
    const found = await parsePieces(file, isBuilt ? text.split(/^---$/m) : [text], capacity);
    count += 'objects' in found ? found.objects.length : 0;
    if (count > mostObjects) {
      const problem = `there are more than ${mostObjects} objects: split the directory among several GitRepositories`;
      return { files: [{ file, problem }], isBuilt };
    }
    parsed.push(found);
  }
  return { files: parsed, isBuilt };
}

async function parsePieces(
  file: string,
  pieces: readonly string[],
  capacity: BodyQuota,
): Promise<FileProblem | ParsedFile> {
  if (file.length > longestPath)
    return { file: file.slice(0, 200), problem: `its name has more than ${longestPath} characters` };
  const objects: (readonly ManifestObject[])[] = [];
  for (const piece of pieces) {
    if (piece.length > mostChars) return { file, problem: 'it has a document larger than 1 MiB' };
    await letOthersWork();
    const parsed = parseManifest(piece, capacity);
    if (parsed.problem !== undefined) return { file, ...parsed };
    objects.push(parsed.objects);
  }
  return { file, objects: objects.flat() };
}
