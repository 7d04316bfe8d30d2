import { PassThrough, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import type { WebSocket } from 'ws';
import type { Instance } from '../../api/generated/instance.ts';
import { longestDiskWorkMs } from '../../api/storage/disk-work.ts';
import { describeError } from '../../base/describe-error.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { sanitizeAndTruncateLine } from '../../base/sanitize-line.ts';
import { decodeMessage, encodeMessage } from '../../base/protobuf-message.ts';
import { repeat } from '../../base/repeat.ts';
import type { Body } from '../body.ts';
import type { Call, StartOperationOptions } from '../call.ts';
import { LxdError, type Reply } from '../reply.ts';
import { openSession } from '../streams/subresource.ts';
import { Websockets } from '../streams/websockets.ts';
import { migrationHeaderSchema, migrationResultSchema, type MigrationHeader } from './messages.ts';

/** The other server of a migration. */
export interface MigrationPeer {
  /** The peer's migration offer, or its response to ours. */
  readonly header: () => Promise<MigrationHeader>;
  readonly send: (own: MigrationHeader) => void;
  /** Connects an rsync subresource to the peer, for one disk or snapshot. */
  readonly sync: (path: string) => Promise<void>;
  /** Resolves when a target has stored everything. */
  readonly confirmed: () => Promise<void>;
}

const connectMs = 30_000;
/** Neither side sends anything while one of them takes a snapshot. */
const silenceMs = 3_600_000;
/** A peer whose rsync has failed sends the cause on the other websocket. */
const causeMs = 1_000;

/** Starts an operation to which the peer connects, itself or through the client. This member never connects to the peer. */
export function startMigration(
  call: Call,
  order: Pick<StartOperationOptions, 'description' | 'resources'>,
  work: (call: Call, peer: MigrationPeer) => Promise<void>,
): Reply {
  const { clock } = call;
  const sockets = new Websockets(['control', 'fs']);
  const failed = new AbortController();
  const theirs = Promise.withResolvers<MigrationHeader>();
  const confirmed = Promise.withResolvers<undefined>();
  // A text message ends each run of rsync, and the next one's data may follow at once.
  const messages = new PassThrough({ objectMode: true });
  const beganMs = clock.monotonicMs();
  let activeMs = beganMs;
  let hasHeader = false;
  const touch = (): void => void (activeMs = clock.monotonicMs());
  const fail = (message: string): void => failed.abort(new Error(message));
  const tell = (bytes: Buffer): void => sockets.open.get('control')?.send(bytes);

  function readControl(bytes: Buffer): void {
    try {
      const { success, message } = decodeMessage(migrationResultSchema, bytes);
      // Only its position identifies the header: LXD after 5.0.2 and Incus report success without a message.
      if (!hasHeader && message === undefined) {
        hasHeader = true;
        theirs.resolve(decodeMessage(migrationHeaderSchema, bytes));
      } else if (success === true) confirmed.resolve(undefined);
      else fail(`The other server failed: ${sanitizeAndTruncateLine(message ?? 'it gave no reason', 1_000)}`);
    } catch {
      fail('The other server sent a malformed message');
    }
  }

  function listen(name: string, socket: WebSocket): void {
    // Messages are Buffers as long as `binaryType` is not changed.
    if (name === 'control') return void socket.on('message', (data) => readControl(data as Buffer));
    messages.on('drain', () => socket.resume());
    socket.on('message', (data, isBinary) => {
      touch();
      if (!messages.write(isBinary && data)) socket.pause();
    });
  }

  async function* readRun(): AsyncGenerator<Buffer> {
    for await (const data of messages.iterator({ destroyOnReturn: false })) {
      if (data === false) return;
      yield data;
    }
  }

  async function sync(moving: Call, path: string): Promise<void> {
    const stdin = Readable.from(readRun(), { objectMode: false });
    const stdout = sockets.writeTo('fs', touch);
    const program = await openSession(moving, path, { stdin, stdout, stderr: sockets.writeTo('') });
    try {
      await raceWithAbort(program.ended, moving.signal);
      await raceWithAbort(Promise.all([finished(stdout.end()), finished(stdin.resume())]), moving.signal);
    } catch (error) {
      await clock.sleep(causeMs, moving.signal).catch(() => undefined);
      const causes = new Set([error, failed.signal.reason ?? error].map(describeError));
      throw new Error([...causes].join('; '), { cause: error });
    } finally {
      program.close();
    }
  }

  return call.startOperation({
    ...order,
    metadata: sockets.secrets,
    mayCancel: true,
    isForServers: true,
    async connect(connecting, secret) {
      await sockets.serve(connecting, secret, listen);
      // The other websocket may still deliver the peer's result.
      clock.after(causeMs, () => fail('The connection to the other server was closed'));
    },
    async run(lasting) {
      const signal = AbortSignal.any([lasting.signal, failed.signal]);
      const moving = { ...lasting, signal };
      const check = (): void => {
        if (clock.monotonicMs() > activeMs + silenceMs) fail('The copy made no progress for an hour');
        if (clock.monotonicMs() > beganMs + longestDiskWorkMs) fail('The copy did not finish within a week');
      };
      const stopChecking = repeat(clock, () => connectMs, check);
      try {
        await sockets.awaitRequired(moving, connectMs);
        await work(moving, {
          header: () => raceWithAbort(theirs.promise, signal),
          send: (own) => tell(encodeMessage(migrationHeaderSchema, own)),
          sync: (path) => sync(moving, path),
          confirmed: () => raceWithAbort(confirmed.promise, signal),
        });
        tell(encodeMessage(migrationResultSchema, { success: true, message: '' }));
      } catch (error) {
        tell(encodeMessage(migrationResultSchema, { success: false, message: describeError(error) }));
        throw error;
      } finally {
        stopChecking();
        messages.end();
        sockets.close();
      }
    },
  });
}

/** `needsConnecting` is set if the request asks this member to connect to the other server. */
export function requireCopyable({ spec }: Instance, request: Body, needsConnecting: boolean): void {
  const refuse = (what: string, advice: string): never => {
    throw new LxdError(501, `${what} is not supported by Muster; ${advice}`);
  };
  if (spec.type === 'virtual-machine')
    refuse('Copying a virtual machine between servers', 'publish it, and copy the image with --mode relay');
  if (needsConnecting) refuse('Connecting to the other server', 'use --mode relay');
  if (request.flag('live') === true)
    refuse('Copying the state of a running container', 'stop it, or use --stateless');
}
