import path from 'node:path';
import { UsageError } from '../../../base/usage-error.ts';

/** A file in an instance, as LXD writes it: `web/etc/hosts`. */
export interface RemotePath {
  readonly instance: string;
  readonly path: string;
  /** Whether the path ends with a slash, and so must be a directory. */
  readonly isDirectory: boolean;
}

export function parseRemotePath(text: string): RemotePath {
  const [, instance, rest] = /^([^/]+)(\/.*)$/s.exec(text) ?? [];
  if (instance === undefined || rest === undefined) {
    throw new UsageError(
      `"${text}" is not a path in an instance; write INSTANCE/PATH, such as web/etc/hosts`,
    );
  }
  if (instance.endsWith(':')) {
    // The user has written `INSTANCE:PATH`, as for scp and kubectl.
    throw new UsageError(`"${text}" is not a path in an instance; write ${instance.slice(0, -1)}${rest}`);
  }
  return {
    instance,
    path: path.posix.normalize(rest).replace(/(.)\/$/, '$1'),
    isDirectory: rest.endsWith('/'),
  };
}
