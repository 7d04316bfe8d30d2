import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chown, mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { GitError, type GitErrorReason, type GitRequest } from '../../api/cluster/git.ts';
import { describeError } from '../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { mebibyte } from '../../base/sizes.ts';
import type { CommandRunner } from '../exec/command.ts';
import { isHostError, type HostError } from '../exec/host-error.ts';
import { vmProgram } from '../exec/jail.ts';
import { startEgressProxy, type EgressProxy } from '../image/oci/gate.ts';
import type { GitServer } from './find-server.ts';
import { hostCaBundlePath, listCredentialsToRedact, renderEtc } from './render-etc.ts';

export interface JailedStep {
  /** A description for messages, such as "fetching". */
  readonly doing: string;
  /** The condition reason for a failure of this step. */
  readonly reason: GitErrorReason;
  readonly words: readonly string[];
  readonly input?: string;
  /** Only steps that contact the server get a network. */
  readonly hasNetwork?: true;
  /** The output is base64, and its limit applies to the decoded bytes. */
  readonly isBase64?: true;
  /** A host file that is mounted as `/program`. */
  readonly program?: string;
  /** Replaces the program's own message. */
  readonly conceal?: ((said: string) => string) | undefined;
}

/** The jail of one fetch, with its own user. Results leave it only through standard output. */
export interface GitJail extends AsyncDisposable {
  run(step: JailedStep): Promise<string>;
}

export const gitJailLimits = { packMiB: 64, outputMiB: 4, memoryMiB: 768, seconds: 60 };
// Above the range that containers usually get, and below 2^31, from which some programs treat IDs as negative.
const users = { first: 2_000_000_000, end: 2_100_000_000 };
const authorities = `/etc/ssl/certs${hostCaBundlePath}`;
const environment = [
  'HOME=/disk',
  'GOMAXPROCS=1',
  'TMPDIR=/disk',
  'GIT_DIR=/disk/git',
  'GIT_TERMINAL_PROMPT=0',
  'GIT_NO_REPLACE_OBJECTS=1',
];

export async function openGitJail(
  { commands, directory }: { readonly commands: CommandRunner; readonly directory: string },
  request: GitRequest,
  server: GitServer,
  signal: AbortSignal,
): Promise<GitJail> {
  const user = randomInt(users.first, users.end);
  const files = renderEtc(request, server, user);
  const home = await mkdtemp(join(directory, 'fetch-'));
  await using undo = new AsyncDisposableStack();
  undo.defer(() => rm(home, { recursive: true, force: true }));
  await furnish(home, user, files);
  const gate = undo.use(await openProxyGate(server, join(home, 'etc'), user));
  const network = gate?.listeners.map((listener) => `--door=${listener}`) ?? ['--network'];
  const proxies = gate === undefined ? [] : [`all_proxy=http://127.0.0.1:${gate.listeners[0] ?? 0}`];
  const held = undo.move();
  return {
    async run({ words, input = '', hasNetwork, isBase64, program, ...step }) {
      const args = [
        ...[
          `--fsize=${gitJailLimits.packMiB * mebibyte}`,
          `--data=${gitJailLimits.memoryMiB * mebibyte}`,
          '--core=0',
          '--',
        ],
        ...[vmProgram, 'jail', `--user=${user}`, `--disk=${home}/disk`, `--etc=${home}/etc`],
        ...(hasNetwork === true ? network : []),
        ...(existsSync(authorities) ? [`--show=${authorities}`] : []),
        ...(program === undefined ? [] : [`--program=${program}`]),
        ...['--', 'env', ...environment, ...proxies, ...words],
      ];
      const outputBytes = gitJailLimits.outputMiB * mebibyte;
      const outputLimitBytes = isBase64 === true ? 4 * Math.ceil(outputBytes / 3) : outputBytes;
      const bounds = { timeoutMs: gitJailLimits.seconds * 1_000, outputLimitBytes };
      try {
        return await commands.run(
          { program: 'prlimit', args, input: { kind: 'text', text: input }, ...bounds },
          signal,
        );
      } catch (error) {
        if (!isHostError(error)) throw error;
        const trouble = gate?.findTrouble();
        const why =
          trouble === undefined
            ? explain(error, listCredentialsToRedact(request.secret), step)
            : describeError(trouble);
        throw new GitError(step.reason, `${step.doing}: ${why}`);
      }
    },
    [Symbol.asyncDispose]: () => held.disposeAsync(),
  };
}

/** The jail also runs a tenant's kustomization, so the credentials of the proxy stay outside it. */
async function openProxyGate(
  { url, proxied }: GitServer,
  directory: string,
  user: number,
): Promise<EgressProxy | undefined> {
  return (
    proxied &&
    startEgressProxy({ directory, user, server: url, named: proxied.isNamed ? [url] : [], others: 'tenant' })
  );
}

async function furnish(home: string, user: number, files: Readonly<Record<string, string>>): Promise<void> {
  for (const name of ['disk', 'etc']) {
    await mkdir(join(home, name), { mode: 0o700 });
    await chown(join(home, name), user, user);
  }
  for (const [name, text] of Object.entries(files)) {
    await writeFile(join(home, 'etc', name), text, { mode: 0o600 });
    await chown(join(home, 'etc', name), user, user);
  }
}

function explain(
  { code, message, failed }: HostError,
  hidden: readonly string[],
  { conceal }: Pick<JailedStep, 'conceal'>,
): string {
  if (code === 'Timeout') return `it took longer than ${gitJailLimits.seconds} s`;
  if (failed?.exitCode === undefined && message.includes('bytes of output'))
    return `it exceeds ${gitJailLimits.outputMiB} MiB`;
  const said = hidden.reduce((text, secret) => text.replaceAll(secret, '***'), failed?.stderrTail ?? message);
  if (conceal !== undefined) return conceal(said);
  // These are git's only messages when the kernel kills the process that writes the pack for exceeding the file size limit.
  if (
    /index-pack died of signal 25|invalid index-pack output/.test(said) &&
    !said.includes('error: object')
  ) {
    return `the commit is incomplete, or larger than ${gitJailLimits.packMiB} MiB`;
  }
  if (said.includes('terminal prompts disabled')) return 'the server rejected the username or password';
  if (/returned error: 30\d/.test(said))
    return 'the server sent a redirect, which is not followed: use the target URL, which often ends with .git';
  // Removes durations and kubectl's timestamps, which would change the status on every retry, and the jail's internal path.
  const lasting = said.replaceAll(/ after \d+ ms|E\d{4} [\d:.]+ +\d+ \S+\] |\/disk\/tree\//g, '');
  return sanitizeAndTruncateLine(lasting.slice(-600), 600) || 'it failed without a message';
}
