import { execFile, spawn, type ChildProcessWithoutNullStreams } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { chown, mkdir, mkdtemp, open, rm, writeFile } from 'node:fs/promises';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { canJail, buildJailArgs, findProgram, jailEnvironment, resticUser } from '../jail.ts';

export type ResticProcess = ChildProcessWithoutNullStreams;

export interface ResticLaunchOptions {
  readonly args: readonly string[];
  readonly password: string;
  /** Serves the repository by restic's REST protocol. */
  readonly serve: RequestListener;
  /** Holds the cache and temporary files. Without it, nothing is cached. */
  readonly workDirectory?: string | undefined;
  /** A command that mounts `directory` and then runs its further arguments. The jail has the directory under its last name. */
  readonly mounter?: { readonly words: readonly string[]; readonly directory: string } | undefined;
}

const jailPort = 8_000;
const helpMs = 60_000;
const stuckFlag = '--stuck-request-timeout';

/**
 * Starts restic, which reaches its repository only through `serve`, and so never has the destination's credentials. Under root
 * it runs in a jail without privileges, network or the host's files. Disposing `stack` cleans up.
 */
export async function launchRestic(
  launch: ResticLaunchOptions,
  stack: AsyncDisposableStack,
): Promise<ResticProcess> {
  const program = await findRestic();
  const args = [...(await listTimeoutFlags(program)), ...launch.args];
  // No HTTP timeouts: a large request may take long, and the caller has its own deadline.
  const server = createServer({ requestTimeout: 0, keepAliveTimeout: 0 });
  stack.defer(() => server.close().closeAllConnections());
  return ((await canJail()) ? launchJailed : launchAsUser)(program, { ...launch, args }, server, stack);
}

/**
 * Newer releases of restic abort a request after five silent minutes, but a write is answered only when it is stored and read
 * back. The caller's deadline decides instead. Releases before 0.17.1 reject the flag.
 */
async function listTimeoutFlags(program: string): Promise<readonly string[]> {
  const options = { env: {}, timeout: helpMs, killSignal: 'SIGKILL' } as const;
  const { stdout } = await promisify(execFile)(program, ['--help'], options).catch((cause: unknown) => {
    throw new Error('cannot start restic', { cause });
  });
  return stdout.includes(stuckFlag) ? [`${stuckFlag}=24h`] : [];
}

export async function findRestic(): Promise<string> {
  const program = await findProgram('restic');
  if (program !== undefined) return program;
  throw new Error('incremental backups need restic 0.14 or later: run "apt-get install restic" on this host');
}

async function launchJailed(
  program: string,
  { args, password, serve, workDirectory, mounter }: ResticLaunchOptions,
  server: Server,
  stack: AsyncDisposableStack,
): Promise<ResticProcess> {
  if (workDirectory !== undefined) await mkdir(workDirectory, { recursive: true, mode: 0o700 });
  const home = await mkdtemp(join(workDirectory ?? tmpdir(), 'muster-restic-'));
  stack.defer(() => rm(home, { recursive: true, force: true }));
  const etc = join(home, 'etc');
  const disk = join(workDirectory ?? home, 'cache');
  for (const path of [etc, disk]) await mkdir(path, { recursive: true, mode: 0o700 });
  const passwordFile = join(etc, 'password');
  await writeFile(passwordFile, password, { mode: 0o600 });
  // A socket's path is limited to about 100 bytes.
  const door = `/proc/self/fd/${stack.use(await open(etc)).fd}/door-${jailPort}`;
  // The server is closed before the directory descriptor, because it removes its socket by a path that uses the descriptor.
  stack.defer(() => void server.close());
  await once(server.on('request', serve).listen(door), 'listening');
  for (const path of [etc, disk, passwordFile, door]) await chown(path, resticUser, resticUser);
  // restic has read the password file by the time it connects. The file is removed then, in case this process is killed later.
  server.once('connection', () => void rm(passwordFile, { force: true }).catch(() => undefined));
  const words = [
    ...buildJailArgs(resticUser),
    ...[`--disk=${disk}`, `--etc=${etc}`, `--door=${jailPort}`, `--program=${program}`],
    ...(mounter === undefined ? [] : [`--show=${mounter.directory}`]),
    ...['--', 'env', 'TMPDIR=/disk', 'HOME=/disk', '/program', `--repo=rest:http://127.0.0.1:${jailPort}/`],
    ...[
      '--password-file=/etc/password',
      ...(workDirectory === undefined ? ['--no-cache'] : ['--cache-dir=/disk/restic', '--cleanup-cache']),
    ],
  ];
  return spawn('nice', [...(mounter?.words ?? []), ...words, ...args], { env: jailEnvironment });
}

/** Other users can connect to the loopback port, so the URL has a secret, which only restic's environment holds. */
async function launchAsUser(
  program: string,
  { args, password, serve }: ResticLaunchOptions,
  server: Server,
): Promise<ResticProcess> {
  const prefix = `/${randomBytes(16).toString('hex')}`;
  server.on('request', (request, response) => {
    if (request.url?.startsWith(`${prefix}/`) !== true) return void response.writeHead(404).end();
    request.url = request.url.slice(prefix.length);
    serve(request, response);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address() as AddressInfo; // the server listens on TCP
  const repository = `rest:http://127.0.0.1:${port}${prefix}/`;
  const env = { RESTIC_REPOSITORY: repository, RESTIC_PASSWORD: password, TMPDIR: tmpdir() };
  return spawn(program, ['--no-cache', ...args], { env });
}
