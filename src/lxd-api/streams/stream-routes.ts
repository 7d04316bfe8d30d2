import { PassThrough, Writable } from 'node:stream';
import { isApiError } from '../../api/api-error.ts';
import { instances } from '../../api/generated/resources.ts';
import type { RemoteProgram } from '../../runtime/exec-in-instance.ts';
import type { Call, RouteGroup } from '../call.ts';
import { pathOf } from '../collection.ts';
import { getInstance } from '../instances/read-related-objects.ts';
import { LxdError, notSupported, type Reply } from '../reply.ts';
import { takeConnection } from '../upgrade.ts';
import { backupRoutes } from './backups.ts';
import { Channels } from './channels.ts';
import { exec } from './exec.ts';
import { deleteFile, getFile, postFile } from './files.ts';
import { deleteLog, listLogs, listExecOutputLogs, sendConsoleLog, sendLog } from './logs.ts';
import { getRunningInstance, openSession, subresourcePath } from './subresource.ts';

export const streamRoutes: RouteGroup = {
  extensions: [
    ...[
      'container_exec_recording',
      'container_exec_signal_handling',
      'container_exec_user_group_cwd',
      'console',
    ],
    ...[
      'directory_manipulation',
      'file_append',
      'file_delete',
      'file_get_symlink',
      'file_symlinks',
      'instance_file_head',
    ],
    ...[
      'container_backup',
      'container_backup_override_pool',
      'backup_compression_algorithm',
      'backup_override_name',
      'image_compression_algorithm',
    ],
  ],
  routes: [
    { method: 'POST', path: '/instances/:name/exec', handle: exec },
    { method: 'GET', path: '/instances/:name/files', handle: getFile },
    { method: 'HEAD', path: '/instances/:name/files', handle: getFile },
    { method: 'POST', path: '/instances/:name/files', handle: postFile },
    { method: 'DELETE', path: '/instances/:name/files', handle: deleteFile },
    { method: 'GET', path: '/instances/:name/sftp', handle: serveSftp },
    { method: 'GET', path: '/instances/:name/console', handle: sendConsoleLog },
    { method: 'POST', path: '/instances/:name/console', handle: attachConsole },
    { method: 'GET', path: '/instances/:name/logs', handle: listLogs },
    { method: 'GET', path: '/instances/:name/logs/exec-output', handle: listExecOutputLogs },
    { method: 'GET', path: '/instances/:name/logs/exec-output/:file', handle: sendLog },
    { method: 'DELETE', path: '/instances/:name/logs/exec-output/:file', handle: deleteLog },
    { method: 'GET', path: '/instances/:name/logs/:file', handle: sendLog },
    { method: 'DELETE', path: '/instances/:name/logs/:file', handle: deleteLog },
    ...backupRoutes('/instances/:name', {
      resource: instances,
      noun: 'instance',
      get: getInstance,
      locate: ({ metadata: { name, namespace } }) => ({
        instances: [pathOf(['instances', name], namespace)],
      }),
    }),
  ],
};

async function attachConsole(call: Call): Promise<Reply> {
  const body = await call.readBody();
  const type = body.text('type') ?? 'console';
  const columns = body.integer('width') ?? 0;
  const rows = body.integer('height') ?? 0;
  body.finish();
  if (type !== 'console') throw notSupported(`The console type "${type.slice(0, 40)}"`);
  const { metadata } = await getRunningInstance(call);
  const channels = new Channels(true);
  channels.pass((program) => program.resize({ columns, rows }));
  return call.startOperation({
    description: 'Showing console',
    resources: { instances: [pathOf(['instances', metadata.name], call.namespace)] },
    metadata: { fds: channels.secrets },
    connect: channels.connect,
    async run(own) {
      await channels.run(own, subresourcePath(metadata, 'console', { stdin: 'true', tty: 'true' }));
    },
  });
}

/** Passes SFTP between the client and the instance's `files` subresource. */
async function serveSftp(call: Call): Promise<undefined> {
  if (call.request.headers.upgrade?.toLowerCase() !== 'sftp')
    throw new LxdError(400, 'Missing or invalid upgrade header');
  const { metadata } = await getInstance(call);
  const stdin = new PassThrough();
  const stdout = new PassThrough();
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
