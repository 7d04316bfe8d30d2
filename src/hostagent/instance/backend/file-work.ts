import type { FileOwner, FileOperation } from '../driver.ts';

export interface FileEntry extends FileOwner {
  readonly name: string;
  readonly type: 'directory' | 'file' | 'other' | 'symlink';
  readonly sizeBytes: number;
  readonly modifiedMs: number;
}

/** Returns the arguments that `native/muster-session/files.h` defines. */
export function buildFileOperationArgs(work: FileOperation): readonly string[] {
  switch (work.action) {
    case 'append':
    case 'get':
    case 'look':
    case 'pack':
      return [work.action, work.path];
    case 'symlink':
      return ['symlink', work.path, work.target];
    case 'sftp':
      return ['sftp', ...(work.isReadOnly ? ['read'] : [])];
    case 'mkdir':
    case 'update':
    case 'put': {
      const describeId = (id: 'group' | 'user'): string =>
        `${work.required?.includes(id) === true ? '+' : ''}${work.owner[id]}`;
      const parents = work.makesParents ? ['parents'] : [];
      return [
        work.action,
        work.path,
        work.owner.mode.toString(8),
        describeId('user'),
        describeId('group'),
        ...parents,
      ];
    }
    case 'delete':
      return ['delete', work.path, ...(work.isRecursive ? ['all'] : [])];
    case 'unpack':
      return ['unpack', work.path, ...describeOverrides(work.owner ?? {})];
  }
}

/** A VM that was started by the previous release has a guest agent that knows only the two short forms of these arguments. */
function describeOverrides({ user, group, mode }: Partial<FileOwner>): readonly string[] {
  if (mode === undefined && user === undefined && group === undefined) return [];
  if (mode === undefined && user !== undefined && group !== undefined) return [`${user}`, `${group}`];
  return [`${user ?? '-'}`, `${group ?? '-'}`, mode?.toString(8) ?? '-'];
}

/** Parses one entry, without its terminator, in the format of `native/muster-session/files.h`. */
export function parseFileEntry(line: string): FileEntry {
  const [, type, mode = '', user, group, size, time, name = ''] =
    /^(directory|file|other|symlink) ([0-7]+) (\d+) (\d+) (-?\d+) (-?\d+) (.*)$/s.exec(line) ?? [];
  if (type === undefined) throw new Error('a malformed directory entry');
  return {
    name,
    type: type as FileEntry['type'], // the regular expression allows only these
    mode: parseInt(mode, 8),
    user: Number(user),
    group: Number(group),
    sizeBytes: Number(size),
    modifiedMs: Number(time) * 1_000,
  };
}
