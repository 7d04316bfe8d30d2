import { chmod, rm } from 'node:fs/promises';
import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { readOnce } from '../../base/read-once.ts';
import { findReleaseRoot } from '../../base/release-root.ts';
import type { CommandRunner } from './command.ts';
import { HostError, hostErrorFrom } from './host-error.ts';
import type { Session, SessionCommand, SessionRunner, TerminalSize } from './session.ts';

const program = join(findReleaseRoot(import.meta.url), 'build', 'muster-session');
const greetingBytes = 5;

/** Indexed by the stream numbers that `native/muster-session/main.c` assigns to its connections. */
type Connections = readonly [stdin: Socket, stdout: Socket, stderr: Socket, orders: Socket];

/**
 * Starts muster-session for each session, which connects back to this socket. The data therefore bypasses the
 * broker, and each stream gets the kernel's flow control.
 */
export function createSessionRunner(commands: CommandRunner, socketPath: string): SessionRunner {
  const expected = new Map<number, (carries: number, socket: Socket) => void>();
  const listen = readOnce(() =>
    listenAt(socketPath, (id, carries, socket) => {
      const expect = expected.get(id);
      if (expect === undefined) socket.destroy();
      else expect(carries, socket);
    }),
  );
  let lastId = 0;

  return {
    async open(command, signal) {
      signal.throwIfAborted();
      const input = { kind: 'text', text: formatVariables(command) } as const;
      await listen();
      const id = (lastId = (lastId + 1) >>> 0);
      const found: Socket[] = [];
      const connected = new Promise<Connections>((resolve) => {
        expected.set(id, (carries, socket) => {
          found[carries] = socket;
          const [stdin, stdout, stderr, orders] = found;
          if (stdin && stdout && stderr && orders) resolve([stdin, stdout, stderr, orders]);
        });
      });
      const args = [...describeOptions(command), socketPath, `${id}`, '--', ...command.words];
      const exitCode = commands
        .run({ program, args, input, timeoutMs: Infinity, isSession: true }, signal)
        .then(Number);
      const cut = (): void => {
        for (const socket of found) socket.destroy();
      };
      // The caller may no longer be awaiting the session's end.
      exitCode.catch(cut);
      try {
        // The helper always connects before it exits successfully, but the two events can arrive in either order.
        const connections = await Promise.race([connected, exitCode.then(() => connected)]);
        return toSession(connections, exitCode);
      } catch (error) {
        cut();
        throw error;
      } finally {
        expected.delete(id);
      }
    },
  };
}

function describeOptions({
  terminal,
  environmentFile,
  directory,
  container,
  port,
  isConsole,
  isFiles,
  rootfs,
}: SessionCommand): readonly string[] {
  return [
    ...(terminal === undefined ? [] : [`--columns=${terminal.columns}`, `--rows=${terminal.rows}`]),
    ...(environmentFile === undefined ? [] : [`--env-file=${environmentFile.path}`]),
    ...(directory === undefined ? [] : [`--directory=${directory}`]),
    ...(container === undefined
      ? []
      : [
          `--containers=${container.directory}`,
          `--container=${container.name}`,
          `--user=${container.user}`,
          `--group=${container.group}`,
        ]),
    ...(port === undefined ? [] : [`--port=${port}`]),
    ...(isConsole === true ? ['--console'] : []),
    ...(isFiles === true ? ['--files'] : []),
    ...(rootfs === undefined
      ? []
      : [`--rootfs=${rootfs.directory}`, `--first-id=${rootfs.ids.base}`, `--id-count=${rootfs.ids.count}`]),
  ];
}

/** The variables go to the helper's standard input, because every user of the host can read its arguments. */
function formatVariables({ environment, environmentFile }: SessionCommand): string {
  const format = (variables: SessionCommand['environment']): string =>
    Object.entries(variables)
      .map(([name, value]) => {
        if (!`${name}${value}`.includes('\0')) return `${name}=${value}\0`;
        throw new HostError('NotSupported', 'running a program: one of its variables contains a NUL');
      })
      .join('');
  return `${format(environment)}\0${format(environmentFile?.overrides ?? {})}`;
}

/** Only root may connect, because the socket has mode 0600. */
async function listenAt(
  path: string,
  onConnection: (id: number, carries: number, socket: Socket) => void,
): Promise<Server> {
  const server = createServer({ allowHalfOpen: true }, (socket) => {
    // A broken connection ends the session, which the caller learns from `ended`.
    socket.on('error', () => undefined);
    const greet = (): void => {
      const greeting = socket.read(greetingBytes) as Buffer | null; // no encoding is set
      if (greeting === null) return;
      socket.off('readable', greet);
      onConnection(greeting.readUInt32LE(0), greeting.readUInt8(4), socket);
    };
    socket.on('readable', greet);
  });
  try {
    // Removes the socket of an earlier process that was killed. Only one process at a time owns the data directory.
    await rm(path, { force: true });
    await new Promise<void>((resolve, reject) => {
      server.once('error', reject).listen(path, resolve);
    });
    await chmod(path, 0o600);
  } catch (error) {
    throw hostErrorFrom(error, `listening at ${path}`);
  }
  return server.unref();
}

function toSession([stdin, stdout, stderr, orders]: Connections, ended: Promise<number>): Session {
  // Closes only the inputs when the program exits, because its output may still have to be read.
  const close = (): void => {
    for (const socket of [stdin, orders]) socket.destroy();
  };
  ended.then(close, close);
  for (const socket of [stdout, stderr]) {
    // A short-lived program can exit before its last connection is accepted.
    if (socket.readableEnded) socket.destroy();
    else socket.once('end', () => socket.destroy());
  }
  const order = (bytes: readonly number[]): void => {
    if (orders.writable) orders.write(Uint8Array.from([...bytes, 0, 0, 0]).subarray(0, 5));
  };
  return {
    stdin,
    stdout,
    stderr,
    ended,
    resize: ({ columns, rows }: TerminalSize) => {
      order([0x72, columns & 255, columns >> 8, rows & 255, rows >> 8]);
    },
    signal: (signal) => {
      order([0x73, signal]);
    },
  };
}
