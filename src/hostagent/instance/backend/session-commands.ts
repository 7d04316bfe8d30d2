import { join } from 'node:path';
import type { SessionCommand } from '../../exec/session.ts';
import type { LogOptions } from '../driver.ts';

/** As LXD has them, so that what runs by `lxc exec` runs here. Nothing comes from files of the instance. */
export const usualEnvironment = {
  PATH: '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin',
  LANG: 'C.UTF-8',
};

/** Followed by its name: the file begins again when it gets too long. */
export function describeLog(
  instanceDirectory: string,
  { lineCount, isFollowed }: LogOptions,
): SessionCommand {
  const lines = `--lines=${lineCount ?? '+1'}`;
  const follow = isFollowed ? ['--follow=name', '--retry'] : [];
  return {
    words: ['tail', lines, ...follow, '--', join(instanceDirectory, 'console.log')],
    environment: { PATH: '/usr/bin:/bin' },
  };
}
