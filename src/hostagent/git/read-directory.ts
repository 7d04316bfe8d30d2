import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { GitError, shortenCommit, type GitContent, type GitRequest } from '../../api/cluster/git.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { mebibyte } from '../../base/sizes.ts';
import { decodeLeniently } from '../../documents/decode-text.ts';
import { gitJailLimits, type GitJail, type JailedStep } from './git-jail.ts';

interface Entry {
  readonly mode: string;
  readonly id: string;
  readonly bytes: number;
  readonly file: string;
}

type Run = (
  doing: string,
  words: readonly string[],
  more?: Pick<JailedStep, 'conceal' | 'input' | 'isBase64' | 'program'>,
) => Promise<string>;

const kustomizations = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];
const maxCheckedOut = 10_000;

/** Returns the manifests in the directory at that commit, or none if the directory does not exist. */
export async function readDirectory(
  jail: GitJail,
  commit: string,
  { spec: { path = '' }, isManifest }: GitRequest,
  builders: readonly string[],
): Promise<Omit<GitContent, 'commit'>> {
  const reason = 'CommitRefused';
  const lead = `${shortenCommit(commit)} is refused`;
  const run: Run = (doing, words, more) => jail.run({ doing: `${lead}: ${doing}`, reason, words, ...more });
  const refuse = (problem: string): Error => new GitError(reason, `${lead}: ${problem}`);
  const list = async (...paths: string[]): Promise<readonly Entry[]> =>
    parseEntries(
      await run('listing its files', ['git', 'ls-tree', '-r', '-l', '-z', commit, '--', ...paths]),
    );

  const prefix = path === '' ? '' : `${path}/`;
  const entries = await list(...(path === '' ? [] : [path]));
  if (entries.some(({ file }) => file === path)) throw refuse(`${path} is not a directory`);
  const kustomization = entries.find(({ file }) => kustomizations.some((name) => file === prefix + name));
  if (kustomization !== undefined) {
    const program = builders.find((file) => existsSync(file));
    if (program === undefined) {
      const advice = 'install either in /usr/local/bin of each member';
      throw new GitError(
        'Misconfigured',
        `the directory is a kustomization, and the leader has neither kustomize nor kubectl: ${advice}`,
      );
    }
    // The whole repository is checked out, because a kustomization's bases may be anywhere in it.
    const all = (await list()).filter(isFile);
    if (
      all.length > maxCheckedOut ||
      all.reduce((sum, { bytes }) => sum + bytes, 0) > gitJailLimits.packMiB * 2 ** 20
    ) {
      throw refuse(
        `with kustomize, a repository is limited to ${maxCheckedOut} files and ${gitJailLimits.packMiB} MiB`,
      );
    }
    return {
      files: [{ file: kustomization.file, text: await build(run, all, { program, commit, path }) }],
      isBuilt: true,
    };
  }
  // Symlinks and submodules are rejected, because skipping one would prune the objects behind it.
  const stranger = entries.find(
    (entry) => !isFile(entry) && isManifest(`${entry.file.slice(prefix.length)}.yaml`),
  );
  if (stranger !== undefined) {
    const what = stranger.mode === '120000' ? 'a symbolic link' : 'a submodule';
    throw refuse(`${sanitizeAndTruncateLine(stranger.file, 200)} is ${what}, which is not followed`);
  }
  const wanted = entries.filter(({ file }) => isManifest(file.slice(prefix.length)));
  if (wanted.reduce((sum, { bytes }) => sum + bytes + 3, 0) > gitJailLimits.outputMiB * mebibyte) {
    const { file } = wanted.reduce((left, right) => (right.bytes > left.bytes ? right : left));
    throw refuse(
      `reading its manifests: it exceeds ${gitJailLimits.outputMiB} MiB; the largest file is ${sanitizeAndTruncateLine(file, 200)}`,
    );
  }
  return { files: await readFiles(run, wanted), isBuilt: false };
}

function parseEntries(text: string): readonly Entry[] {
  return text.split('\0').flatMap((line) => {
    const [, mode, id = '', size, file = ''] = /^(\d+) \w+ ([0-9a-f]+) +(\d+|-)\t(.+)$/s.exec(line) ?? [];
    if (mode !== undefined) return [{ mode, id, bytes: Number(size), file }];
    if (line === '') return [];
    throw new GitError('CommitRefused', `the commit is incomplete: ${sanitizeAndTruncateLine(line, 200)}`);
  });
}

function isFile({ mode }: Entry): boolean {
  return mode.startsWith('100');
}

async function readFiles(run: Run, entries: readonly Entry[]): Promise<GitContent['files']> {
  const input = entries.map(({ id }) => `${id}\n`).join('');
  const words = ['sh', '-c', 'git cat-file --batch=x >files && base64 -w0 files'];
  const all = Buffer.from(await run('reading its manifests', words, { input, isBase64: true }), 'base64');
  let end = 0;
  // Each file comes as "x", a newline, its bytes and another newline.
  const files = entries.map(({ file, bytes }) => {
    end += bytes + 3;
    return { file, ...decodeLeniently(all.subarray(end - 1 - bytes, end - 1)) };
  });
  if (end !== all.length) throw new GitError('CommitRefused', 'the commit lacks some of its files');
  return files;
}

/** Only regular files are checked out. If kustomize needs a symlink or a submodule, it reports that as missing. */
async function build(
  run: Run,
  files: readonly Entry[],
  { program, commit, path }: Readonly<Record<'commit' | 'path' | 'program', string>>,
): Promise<string> {
  const script = `mkdir tree git/info && cp /etc/attributes git/info && cd tree && export GIT_WORK_TREE=. &&
    git read-tree "$0" && git checkout-index -z --stdin && { grep -rqi secret . && echo found || true; }`;
  const input = files.map(({ file }) => `${file}\0`).join('');
  const hasSecret = (await run('checking out its files', ['sh', '-c', script, commit], { input })) !== '';
  const conceal = hasSecret ? (said: string): string => locateFailure(said, files) : undefined;
  const verb = program.endsWith('kubectl') ? 'kustomize' : 'build';
  const doing = 'running kustomize, without network or plugins';
  return run(doing, ['/program', verb, posix.join('/disk/tree', path)], { program, conceal });
}

/** Kustomize quotes the objects, literals and lines that it rejects, and viewers can read the result. */
function locateFailure(said: string, files: readonly Entry[]): string {
  const words = new Set(said.split(/[\s'":,]+/).map((word) => posix.basename(word)));
  const named = files.filter(({ file }) => words.has(posix.basename(file))).map(({ file }) => file);
  const places = [...named.slice(0, 3), ...(/\bline \d{1,5}(?=:)/.exec(said) ?? [])];
  const where = places.length === 0 ? '' : ` (${sanitizeAndTruncateLine(places.join(', '), 400)})`;
  const what = said.includes('no such file') ? 'a file is missing' : 'it failed';
  return `${what}${where}; its message may quote a Secret, so run "kubectl kustomize" on your checkout to see it`;
}
