import { mkdir, rm } from 'node:fs/promises';
import {
  GitError,
  shortenCommit,
  type GitCommit,
  type GitFetcher,
  type GitRequest,
} from '../../api/cluster/git.ts';
import { refuseIfIsolated } from '../../base/isolation.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import type { CommandRunner } from '../exec/command.ts';
import { findServer } from './find-server.ts';
import { openGitJail, type GitJail } from './git-jail.ts';
import { readDirectory } from './read-directory.ts';

const fetched = 'refs/fetched';
const hostBuilders = ['kustomize', 'kubectl'].flatMap((name) => [
  `/usr/local/bin/${name}`,
  `/usr/bin/${name}`,
]);

/** Keeps no clone: it asks the server for the newest commit, and makes a shallow fetch only if that commit is new. */
export function createGitFetcher(
  commands: CommandRunner,
  directory: string,
  builders = hostBuilders,
): GitFetcher {
  let clearing: Promise<void> | undefined;
  return {
    async fetch(request, signal) {
      refuseIfIsolated('fetch from Git');
      const { spec, known } = request;
      if (known !== undefined && spec.commit === known) return undefined;
      // The first fetch removes the files that a killed musterd has left behind.
      await (clearing ??= rm(directory, { recursive: true, force: true }).catch(() => undefined));
      await mkdir(directory, { recursive: true, mode: 0o700 });
      const server = await findServer(request);
      await using jail = await openGitJail({ commands, directory }, request, server, signal);
      const url = server.url.href;
      const newest = spec.commit ?? (await findNewest(jail, url, refOf(spec)));
      if (newest === known) return undefined;
      const step = { doing: `fetching ${shortenCommit(newest)}`, reason: 'FetchFailed' } as const;
      const format = newest.length === 40 ? 'sha1' : 'sha256';
      await jail.run({
        ...step,
        words: ['git', 'init', '--quiet', '--bare', '--template=', `--object-format=${format}`],
      });
      const options = ['--quiet', '--depth=1', '--no-tags', '--no-recurse-submodules'];
      const words = ['git', 'fetch', ...options, '--', url, `${spec.commit ?? refOf(spec)}:${fetched}`];
      await jail.run({ ...step, words, hasNetwork: true });
      const commit = await readCommit(jail);
      if (spec.signedBy !== undefined) await checkSignature(jail, commit);
      return { commit, ...(await readDirectory(jail, commit.id, request, builders)) };
    },
  };
}

function refOf({ branch, tag }: GitRequest['spec']): string {
  if (branch !== undefined) return `refs/heads/${branch}`;
  return tag === undefined ? 'HEAD' : `refs/tags/${tag}`;
}

async function findNewest(jail: GitJail, url: string, ref: string): Promise<string> {
  // The name with "^{}" resolves to the commit that an annotated tag points to, so it takes precedence.
  const names = [`${ref}^{}`, ref];
  const only = ref === 'HEAD' ? [] : [ref.startsWith('refs/tags/') ? '--tags' : '--heads'];
  const words = ['git', 'ls-remote', ...only, '--', url, ...names];
  const listed = await jail.run({ doing: `asking ${url}`, reason: 'FetchFailed', words, hasNetwork: true });
  const ids = new Map(
    [...listed.matchAll(/^([0-9a-f]{40}|[0-9a-f]{64})\t(.*)$/gm)].map(([, id, name]) => [name, id]),
  );
  const id = names.map((name) => ids.get(name)).find((one) => one !== undefined);
  if (id !== undefined) return id;
  throw new GitError('Misconfigured', `${url} has no ${ref === 'HEAD' ? 'default branch' : ref}`);
}

async function readCommit(jail: GitJail): Promise<GitCommit> {
  const words = [
    'git',
    'log',
    '-1',
    '--no-mailmap',
    '--format=%H%n%an <%ae>%n%s',
    `${fetched}^{commit}`,
    '--',
  ];
  const text = await jail.run({ doing: 'reading the commit', reason: 'CommitRefused', words });
  const [id = '', author = '', subject = ''] = text.split('\n');
  if (!/^[0-9a-f]{40,64}$/.test(id))
    throw new GitError('CommitRefused', 'the fetched object is not a commit');
  return { id, author: sanitizeAndTruncateLine(author, 100), subject: sanitizeAndTruncateLine(subject, 100) };
}

async function checkSignature(jail: GitJail, { id }: GitCommit): Promise<void> {
  const load = '[ ! -s /etc/signers.asc ] || gpg --batch --quiet --no-autostart --import /etc/signers.asc';
  await jail.run({
    doing: 'reading the keys of spec.signedBy',
    reason: 'Misconfigured',
    words: ['sh', '-c', load],
  });
  await jail.run({
    doing: `${shortenCommit(id)} is not signed by a key of spec.signedBy`,
    reason: 'NotSigned',
    words: ['sh', '-c', 'git verify-commit "$0" || { echo "the commit is refused" >&2; exit 1; }', id],
  });
}
