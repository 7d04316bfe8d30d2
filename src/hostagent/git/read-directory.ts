import { randomUUID } from 'node:crypto';
import { existsSync } from 'node:fs';
import { posix } from 'node:path';
import { GitError, shortenCommit, type GitContent, type GitRequest } from '../../api/cluster/git.ts';
import { briefLine } from '../../base/plain-line.ts';
import { limits, type GitJail, type JailedStep } from './git-jail.ts';

interface Entry {
  readonly mode: string;
  readonly id: string;
  readonly bytes: number;
  readonly file: string;
}

type Run = (
  doing: string,
  words: readonly string[],
  more?: Pick<JailedStep, 'input' | 'program'>,
) => Promise<string>;

const kustomizations = ['kustomization.yaml', 'kustomization.yml', 'Kustomization'];
const mostCheckedOut = 10_000;

/** The manifests of the directory in that commit; none where there is no such directory. */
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
    // Bases may lie anywhere in the repository.
    const all = (await list()).filter(isFile);
    if (
      all.length > mostCheckedOut ||
      all.reduce((sum, { bytes }) => sum + bytes, 0) > limits.packMiB * 2 ** 20
    ) {
      throw refuse(
        `with kustomize, a repository is limited to ${mostCheckedOut} files and ${limits.packMiB} MiB`,
      );
    }
    return {
      files: [{ file: kustomization.file, text: await build(run, all, { program, commit, path }) }],
      isBuilt: true,
    };
  }
  // To pass over one would prune what it leads to.
  const stranger = entries.find(
    (entry) => !isFile(entry) && isManifest(`${entry.file.slice(prefix.length)}.yaml`),
  );
  if (stranger !== undefined) {
    const what = stranger.mode === '120000' ? 'a symbolic link' : 'a submodule';
    throw refuse(`${briefLine(stranger.file, 200)} is ${what}, which is not followed`);
  }
  const wanted = entries.filter(({ file }) => isManifest(file.slice(prefix.length)));
  return { files: await readFiles(run, wanted), isBuilt: false };
}

function parseEntries(text: string): readonly Entry[] {
  return text.split('\0').flatMap((line) => {
    const [, mode, id = '', size, file = ''] = /^(\d+) \w+ ([0-9a-f]+) +(\d+|-)\t(.+)$/s.exec(line) ?? [];
    if (mode !== undefined) return [{ mode, id, bytes: Number(size), file }];
    if (line === '') return [];
    throw new GitError('CommitRefused', `the commit is incomplete: ${briefLine(line, 200)}`);
  });
}

function isFile({ mode }: Entry): boolean {
  return mode.startsWith('100');
}

async function readFiles(run: Run, entries: readonly Entry[]): Promise<GitContent['files']> {
  // Sizes count bytes, and we are given text. No file can have this line: it was not there when the file was written.
  const boundary = randomUUID();
  const input = entries.map(({ id }) => `${id}\n`).join('');
  const all = await run('reading its manifests', ['git', 'cat-file', `--batch=${boundary}`], { input });
  const texts = all.split(`${boundary}\n`).slice(1);
  if (texts.length !== entries.length)
    throw new GitError('CommitRefused', 'the commit lacks some of its files');
  return entries.map(({ file }, index) => ({ file, text: texts[index]?.slice(0, -1) ?? '' }));
}

/** Only ordinary files are written out: links and submodules are missing, and kustomize says so where it wants one. */
async function build(
  run: Run,
  files: readonly Entry[],
  { program, commit, path }: Readonly<Record<'commit' | 'path' | 'program', string>>,
): Promise<string> {
  const script = `mkdir tree git/info && cp /etc/attributes git/info && cd tree && export GIT_WORK_TREE=. &&
    git read-tree "$0" && git checkout-index -z --stdin`;
  const input = files.map(({ file }) => `${file}\0`).join('');
  await run('checking out its files', ['sh', '-c', script, commit], { input });
  const verb = program.endsWith('kubectl') ? 'kustomize' : 'build';
  const doing = 'running kustomize, without network or plugins';
  return run(doing, ['/program', verb, posix.join('/disk/tree', path)], { program });
}
