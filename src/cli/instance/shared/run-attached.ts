import { constants } from 'node:os';
import { Transform } from 'node:stream';
import type { ApiEndpoint } from '../../../runtime/api-connection.ts';
import { execInInstance, type RemoteProgram } from '../../../runtime/exec-in-instance.ts';

export interface AttachOptions {
  /** Whether the program has a terminal, which is connected to ours. */
  readonly hasTerminal: boolean;
  readonly hasInput: boolean;
  /** Whether the user can detach with Ctrl-A q. */
  readonly canDetach?: true;
}

/** These signals are forwarded to the remote program instead of being handled here. */
const passedOn = ['SIGHUP', 'SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGUSR1', 'SIGUSR2'] as const;

const controlA = 0x01;
const q = 0x71;

/** Connects this process's standard streams to a remote program, and returns its exit code. */
export async function runAttached(
  endpoint: ApiEndpoint,
  path: string,
  { hasTerminal, hasInput, canDetach }: AttachOptions,
): Promise<number> {
  const { stdin, stdout, stderr } = process;
  for (const stream of [stdout, stderr]) stream.on('error', endAtFailedWrite);
  using undo = new DisposableStack();
  // Enter raw mode first, so that input typed while the program starts reaches it.
  if (hasTerminal && stdin.isTTY) {
    stdin.setRawMode(true);
    undo.defer(() => stdin.setRawMode(false));
  }
  const detached = Promise.withResolvers<number>();
  const typed = canDetach === true ? stdin.pipe(createDetachKeys(() => detached.resolve(0))) : stdin;
  const program = await execInInstance(endpoint, path, {
    stdout,
    stderr,
    ...(hasInput ? { stdin: typed } : {}),
  });
  undo.defer(() => program.close());
  if (hasTerminal) undo.defer(followSize(program));
  for (const name of passedOn) {
    const pass = (): void => program.signal(constants.signals[name]);
    process.on(name, pass);
    undo.defer(() => process.off(name, pass));
  }
  return await Promise.race([program.ended, detached.promise]);
}

/** Exits as SIGPIPE would with `| head`, because Node ignores that signal. The member ends the program with the connection. */
function endAtFailedWrite(error: NodeJS.ErrnoException): never {
  if (error.code === 'EPIPE') process.exit(128 + constants.signals.SIGPIPE);
  console.error(`muster: writing the output: ${error.message}`);
  process.exit(1);
}

function followSize(program: RemoteProgram): () => void {
  const report = (): void => {
    const { columns, rows } = process.stdout;
    if (columns > 0 && rows > 0) program.resize({ columns, rows });
  };
  report();
  process.stdout.on('resize', report);
  return () => process.stdout.off('resize', report);
}

/** Forwards input until Ctrl-A q, as in LXD, because a console never ends by itself. Ctrl-A twice sends one Ctrl-A. */
function createDetachKeys(detach: () => void): Transform {
  let isAfterControlA = false;
  return new Transform({
    transform(typed: Buffer, _encoding, done) {
      const kept: number[] = [];
      for (const key of typed) {
        if (isAfterControlA && key === q) {
          detach();
          break;
        }
        if (isAfterControlA && key !== controlA) kept.push(controlA);
        isAfterControlA = !isAfterControlA && key === controlA;
        if (!isAfterControlA) kept.push(key);
      }
      done(null, Buffer.from(kept));
    },
  });
}
