import { randomInt } from 'node:crypto';
import { existsSync } from 'node:fs';
import { chmod, chown, mkdir, mkdtemp, statfs, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { registrySecret } from '../../../api/instance/application.ts';
import type { Clock } from '../../../base/clock.ts';
import { describeError } from '../../../base/describe-error.ts';
import { sanitizeAndTruncateLine } from '../../../base/sanitize-line.ts';
import type { Command, CommandRunner } from '../../exec/command.ts';
import { HostError, isHostError } from '../../exec/host-error.ts';
import { vmProgram } from '../../exec/jail.ts';
import type { SessionRunner } from '../../exec/session.ts';
import type { IdMap } from '../../exec/id-map.ts';
import { diskProgram } from '../../exec/disk-program.ts';
import { isHostFailure } from '../is-host-failure.ts';
import { NotFetchedError } from '../not-fetched-error.ts';
import { startEgressProxy, type EgressProxy } from './gate.ts';

export interface PullWorkspaceDeps {
  readonly commands: CommandRunner;
  readonly sessions: SessionRunner;
  readonly clock: Clock;
  /** The parent directory of the workspaces. It must be traversable by all users. */
  readonly directory: string;
  /** The space that one image may use, downloaded and unpacked. */
  readonly maxBytes?: number;
}

export interface Registry {
  readonly url: string;
  readonly caBundle?: string | undefined;
  /** See `chooseCredentials`. */
  readonly credentials: string;
  /** The URLs of all registries that an administrator has configured. */
  readonly named: readonly string[];
}

/** The workspace in which one image is pulled and unpacked, with its own IDs. Root opens no file in it. */
export interface PullWorkspace extends AsyncDisposable {
  readonly directory: string;
  readonly ids: IdMap;
  readonly countFetched: () => number;
  /** Runs skopeo in a jail, with the workspace at /disk and a filtering proxy (`EgressProxy`) as its only network. */
  skopeo(doing: string, verb: string, words: readonly string[], signal: AbortSignal): Promise<string>;
  /** Kills the command if it exceeds the space limit. */
  run(doing: string, command: Command, signal: AbortSignal): Promise<string>;
}

// The IDs of workspaces lie above the range that containers usually get, and below the users of the Git jails.
const idBlocks = { first: 23_000, end: 30_000, size: 65_536 };
const authorities = '/etc/ssl/certs/ca-certificates.crt';
const keptFreeBytes = 1024 ** 3;
const keptFreeFiles = 10_000;
const maxMemoryBytes = 1024 ** 3;
const lookEveryMs = 200;

/** What skopeo reports about the content of an image, as opposed to its transfer. */
const badContent =
  /digest did not match|does not match expected|file too large|unsupported|(unknown|unrecognized) (media ?type|manifest)|blob unknown/i;

export async function openPullWorkspace(deps: PullWorkspaceDeps, registry: Registry): Promise<PullWorkspace> {
  const missing = ['skopeo', 'umoci'].filter((program) => !existsSync(`/usr/bin/${program}`)).join(' ');
  if (missing !== '')
    throw new NotFetchedError(`fetching from a registry: run "apt-get install ${missing}" on this member`);
  const ids = { base: randomInt(idBlocks.first, idBlocks.end) * idBlocks.size, count: idBlocks.size };
  const home = await mkdtemp(join(deps.directory, 'pull-'));
  const directory = join(home, 'disk');
  const etc = join(home, 'etc');
  await using undo = new AsyncDisposableStack();
  undo.defer(() => removePullWorkspace(deps.commands, home));
  await chmod(home, 0o711);
  const { url, caBundle, credentials, named } = registry;
  for (const path of [directory, etc]) await mkdir(path, { mode: 0o700 });
  const files = Object.entries({ 'auth.json': credentials, ...(caBundle && { 'ca.crt': caBundle }) });
  for (const [name, text] of files) await writeFile(join(etc, name), text, { mode: 0o600 });
  for (const path of [...files.map(([name]) => join(etc, name)), etc, directory])
    await chown(path, ids.base, ids.base);
  const gate = undo.use(
    await startEgressProxy({
      directory: etc,
      user: ids.base,
      server: new URL(url),
      others: 'remote',
      named: named.map((one) => new URL(one)),
    }),
  );
  const freeBytes = await statfs(home).then(({ bavail, bsize }) => bavail * bsize);
  const run: PullWorkspace['run'] = (doing, command, signal) =>
    runWatched(deps, { doing, command, gate, freeBytes }, signal);
  const held = undo.move();
  return {
    directory,
    ids,
    run,
    countFetched: gate.countBytes,
    skopeo(doing, verb, words, signal) {
      const side = verb === 'copy' ? '--src-' : '--';
      const args = [
        ...['jail', `--user=${ids.base}`, `--disk=${directory}`, `--etc=${etc}`],
        ...gate.listeners.map((listener) => `--door=${listener}`),
        ...(existsSync(authorities) ? [`--show=${authorities}`] : []),
        ...['--', 'env', 'HOME=/disk', 'GOMAXPROCS=1', 'SSL_CERT_FILE=/ca-certificates.crt'],
        ...['HTTP', 'HTTPS'].map((kind) => `${kind}_PROXY=http://127.0.0.1:${gate.listeners[0] ?? 0}`),
        ...['skopeo', '--insecure-policy', '--tmpdir=/disk', verb, '--authfile=/etc/auth.json'],
        ...[`${side}cert-dir=/etc`, `${side}tls-verify=${String(url.startsWith('https:'))}`, ...words],
      ];
      return run(doing, { program: vmProgram, args }, signal);
    },
    [Symbol.asyncDispose]: () => held.disposeAsync(),
  };
}

/** Also removes the workspaces that a killed musterd has left behind. */
export async function removePullWorkspace(commands: CommandRunner, home: string): Promise<void> {
  const command = { program: diskProgram, args: ['remove', home], timeoutMs: 15 * 60_000 };
  await commands.run(command, new AbortController().signal);
}

interface Watched {
  readonly doing: string;
  readonly command: Command;
  readonly gate: EgressProxy;
  /** The free space when the workspace was opened. */
  readonly freeBytes: number;
}

/** Enforces the space limits while the command runs: a 1 MB layer can unpack to 1 TB, and the database may share the disk. */
async function runWatched(
  { clock, commands, directory, maxBytes = 32 * 1024 ** 3 }: PullWorkspaceDeps,
  { doing, command, gate, freeBytes }: Watched,
  signal: AbortSignal,
): Promise<string> {
  const over = new AbortController();
  const until = AbortSignal.any([signal, over.signal]);
  const watch = async (): Promise<never> => {
    for (;;) {
      const { bavail, bsize, ffree, files } = await statfs(directory);
      if (bavail * bsize < keptFreeBytes || (files > 0 && ffree < keptFreeFiles))
        throw new HostError('NoSpace', `${doing}: the disk of ${directory} is almost full`);
      if (Math.max(gate.countBytes(), freeBytes - bavail * bsize) > maxBytes)
        throw new HostError('NotSupported', `${doing}: it needs more than ${maxBytes} bytes`);
      await clock.sleep(lookEveryMs, until);
    }
  };
  watch().catch((error: unknown) => over.abort(error));
  const args = [
    `--data=${maxMemoryBytes}`,
    `--fsize=${maxBytes}`,
    '--core=0',
    '--',
    command.program,
    ...command.args,
  ];
  const troubleBefore = gate.findTrouble();
  try {
    // No timeout is needed, because the whole import has a deadline.
    return await commands.run({ ...command, program: 'prlimit', args, timeoutMs: Infinity }, until);
  } catch (error) {
    if (!isHostError(error) || error.failed === undefined) throw error;
    const trouble = gate.findTrouble();
    throw describeFailure(doing, error, trouble === troubleBefore ? undefined : trouble);
  } finally {
    over.abort();
  }
}

/**
 * Explains why skopeo or umoci failed. The code is NotSupported if the same image would fail again, else Unavailable.
 * `trouble` is the connection error, if any, from the local proxy that skopeo uses (see `EgressProxy`).
 */
function describeFailure(doing: string, error: HostError, trouble: Error | undefined): HostError {
  if (trouble !== undefined) return new HostError('Unavailable', `${doing}: ${describeError(trouble)}`);
  const { stderrTail = '', exitCode, command = '' } = error.failed ?? {};
  const said = readLastLine(stderrTail) || error.message;
  // umoci has no network: unless the host lacks something, the layers are at fault.
  const isOfContent = !command.includes(' skopeo ') || badContent.test(said);
  const isPermanent = isOfContent && exitCode !== undefined && exitCode < 128 && !isHostFailure(stderrTail);
  return new HostError(isPermanent ? 'NotSupported' : 'Unavailable', `${doing}: ${said}${advise(said)}`);
}

function advise(said: string): string {
  if (/lchown .*invalid argument/.test(said)) return '; owners above 65535 are not supported';
  return /unauthorized|is denied/.test(said)
    ? `; if the name is right, add credentials in the Secret ${registrySecret}`
    : '';
}

/** Returns the last line without its timestamp, which would change the status on every retry. */
function readLastLine(stderr: string): string {
  const last = stderr.trim().split('\n').at(-1) ?? '';
  const message = last.replace(/^time="[^"]*" level=\w+ msg="(.*)"$/, '$1').replaceAll('\\"', '"');
  return sanitizeAndTruncateLine(message.slice(-600), 600);
}
