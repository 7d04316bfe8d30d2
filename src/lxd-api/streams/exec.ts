import { Writable } from 'node:stream';
import { isApiError } from '../../api/api-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import type { RemoteStreams } from '../../runtime/exec-in-instance.ts';
import type { Body } from '../body.ts';
import type { Call, StartOperationOptions } from '../call.ts';
import { pathOf } from '../collection.ts';
import { LxdError, type Reply } from '../reply.ts';
import { Channels } from './channels.ts';
import { execOutputRecordingsOf } from './recordings.ts';
import { getRunningInstance, openSession, subresourcePath } from './subresource.ts';

type Parameter = [name: string, value: string];
type Report = Parameters<StartOperationOptions['run']>[1];

/** The command and its environment travel in the URL of the subresource. */
const maxPathBytes = 120 * 1024;
const killedCode = 137;
/** LXD fails the operation for these exit codes. */
const failures = new Map([
  [126, 'Command not executable'],
  [127, 'Command not found'],
]);

export async function exec(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const hasSockets = body.flag('wait-for-websocket') ?? false;
  const isRecorded = body.flag('record-output') ?? false;
  const interactive = body.flag('interactive') ?? false;
  const command = body.texts('command') ?? [];
  const environment = body.values('environment') ?? {};
  const query = readQuery(body, command, environment);
  body.finish();
  if (hasSockets && isRecorded)
    throw new LxdError(400, 'Cannot use "record-output" in combination with "wait-for-websocket"');
  if (hasSockets) query.push(['stdin', 'true'], ['tty', `${interactive}`]);
  const { metadata } = await getRunningInstance(call);
  const path = subresourcePath(metadata, 'exec', query);
  if (path.length > maxPathBytes)
    throw new LxdError(
      400,
      `The command and its environment are longer than ${maxPathBytes} bytes, URL-encoded`,
    );
  const order = {
    description: 'Executing command',
    resources: { instances: [pathOf(['instances', metadata.name], call.namespace)] },
  };
  if (!hasSockets) {
    const run = isRecorded ? runRecorded : runDiscarded;
    return call.startOperation({ ...order, run: (own, report) => finish(run(own, path, report), report) });
  }
  const channels = new Channels(interactive);
  return call.startOperation({
    ...order,
    metadata: { command: [...command], environment, fds: channels.secrets, interactive },
    connect: channels.connect,
    run: (own, report) => finish(channels.run(own, path), report),
  });
}

function readQuery(
  body: Body,
  command: readonly string[],
  environment: Readonly<Record<string, string>>,
): Parameter[] {
  if (command.length === 0) throw new LxdError(400, 'No command specified');
  if (command.some((word) => word.includes('\0')))
    throw new LxdError(400, 'The command contains a NUL character');
  if (Object.keys(environment).some((name) => !/^[^=\0]+$/.test(name)))
    throw new LxdError(400, 'The name of an environment variable is empty or contains "="');
  const optional = {
    user: body.integer('user'),
    group: body.integer('group'),
    directory: body.text('cwd'),
    columns: body.integer('width'),
    rows: body.integer('height'),
  };
  return [
    ...command.map((word): Parameter => ['command', word]),
    ...Object.entries(environment).map(([name, value]): Parameter => ['env', `${name}=${value}`]),
    ...Object.entries(optional).flatMap(([name, value]): Parameter[] => (value ? [[name, `${value}`]] : [])),
  ];
}

async function finish(running: Promise<number | undefined>, report: Report): Promise<{ return: number }> {
  const ended = await running.catch((error: unknown) => {
    // The instance has stopped since its status was written.
    const hasStopped = isApiError(error, 'Conflict') && error.message.includes(' is not running');
    throw hasStopped ? new Error('Instance is not running') : error;
  });
  const result = { return: ended ?? killedCode };
  const failure = failures.get(result.return);
  if (failure === undefined) return result;
  report(result);
  throw new Error(failure);
}

function runDiscarded(call: Call, path: string): Promise<number> {
  const discarded = new Writable({ write: (_chunk, _encoding, done) => done() });
  return runWith(call, path, { stdout: discarded, stderr: discarded });
}

async function runRecorded(call: Call, path: string, report: Report): Promise<number> {
  const recordings = execOutputRecordingsOf(call);
  const [stdout, stderr] = recordings.begin(call);
  try {
    const code = await runWith(call, path, { stdout: stdout.stream, stderr: stderr.stream });
    report({ return: code, output: { 1: stdout.path, 2: stderr.path } });
    const truncation = stdout.truncation ?? stderr.truncation;
    if (truncation === undefined) return code;
    throw new Error(`The command has finished, but ${truncation}; use websockets`);
  } finally {
    recordings.end(call, [stdout, stderr]);
  }
}

async function runWith(call: Call, path: string, streams: RemoteStreams): Promise<number> {
  const program = await openSession(call, path, streams);
  return raceWithAbort(program.ended, call.signal).finally(() => program.close());
}
