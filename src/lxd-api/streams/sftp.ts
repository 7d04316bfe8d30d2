import { PassThrough, Writable } from 'node:stream';
import { isApiError } from '../../api/api-error.ts';
import type { RemoteProgram } from '../../runtime/run-remote.ts';
import type { Call } from '../call.ts';
import { getInstance } from '../instances/read-surroundings.ts';
import { LxdError } from '../reply.ts';
import { takeConnection } from '../upgrade.ts';
import { openSession, subresourcePath } from './subresource.ts';

/** Passes SFTP between the client and the instance's `files` subresource. */
export async function serveSftp(call: Call): Promise<undefined> {
  if (call.request.headers.upgrade?.toLowerCase() !== 'sftp')
    throw new LxdError(400, 'Missing or invalid upgrade header');
  const { metadata } = await getInstance(call);
  const [stdin, stdout] = [new PassThrough(), new PassThrough()];
  const stderr = new Writable({ write: (_chunk, _encoding, done) => done() });
  const open = (sftp: 'read' | 'write'): Promise<RemoteProgram> =>
    openSession(call, subresourcePath(metadata, 'files', { sftp, stdin: 'true' }), { stdin, stdout, stderr });
  // A caller who may only read files gets a read-only server.
  const program = await open('write').catch((error: unknown) => {
    if (isApiError(error, 'Forbidden')) return open('read');
    throw error;
  });
  try {
    call.signal.throwIfAborted();
    const { connection, head } = takeConnection(call);
    const closed = new Promise((resolve) => connection.once('close', resolve));
    connection.write('HTTP/1.1 101 Switching Protocols\r\nUpgrade: sftp\r\nConnection: Upgrade\r\n\r\n');
    stdin.write(head);
    connection.pipe(stdin);
    stdout.pipe(connection).once('finish', () => connection.destroy());
    const end = (): void => void stdout.end();
    program.ended.then(end, end);
    await closed;
  } finally {
    stdout.unpipe().resume();
    program.close();
  }
}
