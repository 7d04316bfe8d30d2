import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { isApiError } from '../../api/api-error.ts';
import { instances } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import { execInInstance } from '../../runtime/exec-in-instance.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { acceptOwnViewer } from './shared/accept-own-viewer.ts';
import { getInstance } from './shared/instance-access.ts';
import { runAttached, type AttachOptions } from './shared/run-attached.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';

interface SessionFlags extends GlobalFlags {
  readonly namespace?: string;
}

interface ExecFlags extends SessionFlags {
  readonly forceInteractive?: boolean;
  readonly forceNoninteractive?: boolean;
  readonly mode?: 'auto' | 'interactive' | 'non-interactive';
  readonly stdin: boolean;
  readonly user?: string;
  readonly group?: string;
  readonly cwd?: string;
  readonly env: readonly string[];
}

// The longest timer that Node supports, about 24 days. A session that old has been abandoned.
const sessionMs = 2 ** 31 - 1;

/** Exits with the remote command's exit code. Without words, runs the user's login shell. */
export async function runInInstance(name: string, words: readonly string[], flags: ExecFlags): Promise<void> {
  const hasTerminal = wantsTerminal(flags);
  const env = hasTerminal ? [`TERM=${process.env['TERM'] ?? 'dumb'}`, ...flags.env] : flags.env;
  const query = new URLSearchParams([
    ...words.map((word) => parameter('command', word)),
    ...env.map((variable) => parameter('env', readVariable(variable))),
    parameter('stdin', `${flags.stdin}`),
    parameter('stdout', 'true'),
    parameter('stderr', `${!hasTerminal}`),
    parameter('tty', `${hasTerminal}`),
    ...(flags.user === undefined ? [] : [parameter('user', flags.user)]),
    ...(flags.group === undefined ? [] : [parameter('group', flags.group)]),
    ...(flags.cwd === undefined ? [] : [parameter('directory', flags.cwd)]),
  ]);
  const options = { hasTerminal, hasInput: flags.stdin };
  process.exitCode = await attach(name, `exec?${query.toString()}`, flags, options);
}

export async function openShell(name: string, flags: ExecFlags): Promise<void> {
  await runInInstance(name, [], flags);
}

/** Runs until the user presses Ctrl-A q, or the instance stops. */
export async function openConsole(
  name: string,
  flags: SessionFlags & { readonly vga?: boolean },
): Promise<void> {
  if (flags.vga === true)
    return withCluster(
      flags.kubeconfig,
      (connection) =>
        serveScreen({ ...connection, namespace: flags.namespace ?? connection.namespace }, name),
      sessionMs,
    );
  console.error('To leave the console, press Ctrl-A and then q. Enter may show a prompt.');
  await attach(name, 'console?stdin=true&stdout=true&tty=true', flags, {
    hasTerminal: true,
    hasInput: true,
    canDetach: true,
  });
}

function attach(name: string, part: string, flags: SessionFlags, options: AttachOptions): Promise<number> {
  return withCluster(
    flags.kubeconfig,
    async (connection) => {
      const { namespace = connection.namespace } = flags;
      const path = resourcePath(instances, { name, namespace });
      try {
        return await runAttached(connection.endpoint, `${path}/${part}`, options);
      } catch (error) {
        // `getInstance` throws a better error, which lists the existing instances.
        if (isApiError(error, 'NotFound')) await getInstance({ ...connection, namespace }, name);
        throw error;
      } finally {
        // A terminal that is still being read would keep this process from ending.
        process.stdin.destroy();
      }
    },
    sessionMs,
  );
}

/** As in LXD: uses a terminal if stdin and stdout are both terminals, unless a flag overrides that. */
function wantsTerminal({ forceInteractive, forceNoninteractive, mode = 'auto' }: ExecFlags): boolean {
  if (forceInteractive === true && forceNoninteractive === true) {
    throw new UsageError('-t and -T cannot be used together');
  }
  if (forceInteractive === true || mode === 'interactive') return true;
  if (forceNoninteractive === true || mode === 'non-interactive') return false;
  return process.stdin.isTTY && process.stdout.isTTY;
}

function parameter(name: string, value: string): [string, string] {
  return [name, value];
}

function readVariable(text: string): string {
  if (/^[^=]+=/.test(text)) return text;
  throw new UsageError(`--env takes NAME=VALUE, not "${text}"`);
}

/** Serves the screen to one viewer of this user. */
async function serveScreen(connection: ClusterConnection, name: string): Promise<void> {
  const { endpoint, namespace } = connection;
  if ((await getInstance(connection, name)).spec.type !== 'virtual-machine')
    throw new UsageError(`${name} is a container, which has no VGA console; omit --vga`);
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo; // the server listens on TCP
  console.error('Waiting for a VNC viewer at');
  console.log(`vnc://127.0.0.1:${port}`);
  const viewer = await acceptOwnViewer(server);
  const left = new Promise((resolve) => viewer.on('error', resolve).on('close', resolve));
  using undo = new DisposableStack();
  undo.defer(() => viewer.destroy());
  const path = `${resourcePath(instances, { name, namespace })}/console?type=vnc&stdin=true&stdout=true`;
  const screen = await execInInstance(endpoint, path, {
    stdin: viewer,
    stdout: viewer,
    stderr: process.stderr,
  });
  undo.defer(() => screen.close());
  await Promise.race([screen.ended, left]);
}
