import { instances } from '../../api/generated/resources.ts';
import type { RouteGroup } from '../call.ts';
import { pathOf } from '../collection.ts';
import { getInstance } from '../instances/read-surroundings.ts';
import { backupRoutes } from './backups.ts';
import { attachConsole } from './console.ts';
import { exec } from './exec.ts';
import { deleteFile, getFile, postFile } from './files.ts';
import { deleteLog, listLogs, listRecorded, sendConsoleLog, sendLog } from './logs.ts';
import { serveSftp } from './sftp.ts';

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
    { method: 'GET', path: '/instances/:name/logs/exec-output', handle: listRecorded },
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
