import { createReadStream } from 'node:fs';
import { lstat, readdir, stat } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import path from 'node:path';
import { Readable } from 'node:stream';
import { buffer, json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { instances } from '../../api/generated/resources.ts';
import { ignoreReasons, isApiError } from '../../api/api-error.ts';
import type { FileEntry } from '../../api/instance/file-entry.ts';
import { resourcePath } from '../../api/resource.ts';
import { formatTable } from '../../base/format-table.ts';
import { makeDirectory } from '../../base/make-directory.ts';
import { openEditor } from '../../base/open-editor.ts';
import { sendStreamingRequest, type StreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { checkPulledTree } from './shared/check-pulled-tree.ts';
import { getInstance } from './shared/instance-access.ts';
import { startTar } from './shared/local-tar.ts';
import { parseRemotePath, type RemotePath } from './shared/remote-path.ts';
import { savePulledFile } from './shared/save-pulled-file.ts';
import { UsageError } from '../../base/usage-error.ts';

interface FileFlags {
  readonly recursive?: boolean;
  readonly createDirs?: boolean;
  readonly uid?: string;
  readonly gid?: string;
  readonly mode?: string;
}

export async function pushFiles(
  connection: ClusterConnection,
  files: readonly string[],
  flags: FileFlags,
): Promise<void> {
  const [sources, target] = splitLast(files);
  const remote = parseRemotePath(target);
  const isInto = remote.isDirectory || sources.length > 1;
  for (const source of sources) {
    if (source !== '-' && (await needsArchive(source, isInto && flags.recursive === true)))
      await pushTree(connection, source, remote, flags);
    else await pushFile(connection, source, isInto ? below(remote, source) : remote, flags);
  }
}

/** True for a directory, and for a dangling symlink if that may be pushed as a link. */
async function needsArchive(source: string, allowsLink: boolean): Promise<boolean> {
  try {
    return (await stat(source)).isDirectory();
  } catch (error) {
    if (allowsLink && (await lstat(source)).isSymbolicLink()) return true;
    throw error;
  }
}

async function pushFile(
  connection: ClusterConnection,
  source: string,
  remote: RemotePath,
  flags: FileFlags,
): Promise<void> {
  const isStdin = source === '-';
  const local = isStdin ? { mode: 0o644, uid: 0, gid: 0 } : await stat(source);
  const found = (await findExisting(connection, remote)) ?? local;
  const required = [
    ...(flags.uid === undefined ? [] : ['user']),
    ...(flags.gid === undefined ? [] : ['group']),
  ];
  const query = {
    mode: flags.mode ?? (found.mode & 0o7777).toString(8),
    user: flags.uid ?? `${found.uid}`,
    group: flags.gid ?? `${found.gid}`,
    ...(required.length > 0 ? { require: required.join() } : {}),
    ...(flags.createDirs === true ? { parents: 'true' } : {}),
  };
  const body = isStdin ? process.stdin : createReadStream(source);
  try {
    (await ask(connection, remote, 'PUT', query, body)).resume();
  } catch (error) {
    throw explainPush(error, remote, flags);
  }
}

/** Returns the owner and mode of the file that a push would replace, or undefined if there is none to be seen. */
async function findExisting(
  connection: ClusterConnection,
  remote: RemotePath,
): Promise<{ readonly mode: number; readonly uid: number; readonly gid: number } | undefined> {
  // The push itself reports these errors. `Forbidden` is ignored because a user may be allowed to write files but not read
  // them.
  const ignored = ignoreReasons('NotFound', 'BadRequest', 'Conflict', 'Forbidden');
  const answer = await ask(connection, remote, 'GET', {}).catch(ignored);
  answer?.destroy();
  if (answer?.headers['muster-file-type'] !== 'file') return undefined;
  const [uid = 0, gid = 0] = String(answer.headers['muster-file-owner']).split(':').map(Number);
  return { mode: parseInt(String(answer.headers['muster-file-mode']), 8), uid, gid };
}

function explainPush(error: unknown, { instance, path: place }: RemotePath, flags: FileFlags): unknown {
  if (isApiError(error, 'BadRequest') && error.message.endsWith('on a directory'))
    return new UsageError(
      `${place} is a directory; write ${instance}${path.posix.join(place, 'NAME')}, or end it with a slash`,
    );
  if (flags.createDirs === true || !isApiError(error, 'NotFound')) return error;
  return new Error(`${error.message}; pass --create-dirs to create missing directories`);
}

async function pushTree(
  connection: ClusterConnection,
  source: string,
  remote: RemotePath,
  flags: FileFlags,
): Promise<void> {
  if (flags.recursive !== true) throw new UsageError(`${source} is a directory; pass --recursive to push it`);
  const { directory, names } = await selectPushedNames(source);
  const tar = startTar(['--create', `--directory=${directory}`, '--null', '--files-from=-']);
  tar.stdin.end(Buffer.concat(names.flatMap((name) => [name, Buffer.of(0)])));
  const { uid: user, gid: group = user, mode } = flags;
  const query = {
    archive: 'true',
    ...(user === undefined ? {} : { user }),
    ...(group === undefined ? {} : { group }),
    ...(mode === undefined ? {} : { mode }),
  };
  try {
    (await ask(connection, remote, 'PUT', query, tar.stdout)).resume();
  } catch (error) {
    tar.cancel(); // it would block on its full pipe and keep this process alive
    throw error;
  }
  await tar.ended;
}

/** As with `lxc`, "." and ".." stand for their contents. The destination then keeps its own mode and owner. */
async function selectPushedNames(
  source: string,
): Promise<{ readonly directory: string; readonly names: readonly Buffer[] }> {
  const full = path.resolve(source);
  if (['.', '..'].includes(path.basename(path.normalize(source))))
    return { directory: full, names: await readdir(full, 'buffer') };
  // With a trailing "/.", tar follows a symlink that is named as the source, but no symlink below it.
  const top = path.basename(full) + ((await isLocalDirectory(full)) ? '/.' : '');
  return { directory: path.dirname(full), names: [Buffer.from(top)] };
}

export async function pullFiles(
  connection: ClusterConnection,
  files: readonly string[],
  flags: FileFlags,
): Promise<void> {
  const [sources, target] = splitLast(files);
  const isDirectory = await isLocalDirectory(target);
  if (sources.length > 1 && !isDirectory)
    throw new UsageError(`${target} must be a directory to receive several files`);
  for (const source of sources) {
    const remote = parseRemotePath(source);
    if (flags.recursive === true) await pullTree(connection, remote, target, flags);
    else
      await pullFile(
        connection,
        remote,
        isDirectory ? path.join(target, path.basename(remote.path)) : target,
        flags,
      );
  }
}

async function pullFile(
  connection: ClusterConnection,
  remote: RemotePath,
  target: string,
  flags: FileFlags,
): Promise<void> {
  const answer = await ask(connection, remote, 'GET', {});
  if (answer.headers['muster-file-type'] === 'directory') {
    answer.destroy();
    throw new UsageError(`${remote.path} is a directory; pass --recursive to pull it`);
  }
  if (flags.createDirs === true) await makeDirectory(path.dirname(target));
  await savePulledFile(answer, target, parseInt(String(answer.headers['muster-file-mode']), 8));
}

async function pullTree(
  connection: ClusterConnection,
  remote: RemotePath,
  target: string,
  flags: FileFlags,
): Promise<void> {
  if (flags.createDirs === true) await makeDirectory(target);
  if (!(await isLocalDirectory(target)))
    throw new UsageError(`directory ${target} does not exist; pass --create-dirs to create it`);
  const answer = await ask(connection, remote, 'GET', { archive: 'true' });
  // Permissions are not preserved, because a setuid program that root pulls from the instance would run as root here.
  const tar = startTar(['--extract', '--no-same-owner', '--no-same-permissions', `--directory=${target}`]);
  tar.stdout.resume();
  const checked = Readable.from(checkPulledTree(answer, path.posix.basename(remote.path) || '.'));
  await Promise.all([pipeline(checked, tar.stdin), tar.ended]);
}

/** Opens the file in the user's editor, and writes it back if it was changed. */
export async function editFile(connection: ClusterConnection, target: string): Promise<void> {
  const remote = parseRemotePath(target);
  const answer = await ask(connection, remote, 'GET', {});
  const [user = '0', group = '0'] = String(answer.headers['muster-file-owner']).split(':');
  const mode = String(answer.headers['muster-file-mode']);
  const content = await buffer(answer);
  const before = content.toString();
  if (!Buffer.from(before).equals(content)) throw new UsageError(`${remote.path} is not a text file`);
  const after = await openEditor(before, process.env);
  if (after === before) return;
  (await ask(connection, remote, 'PUT', { mode, user, group }, Readable.from([after]))).resume();
}

export async function deleteFiles(
  connection: ClusterConnection,
  targets: readonly string[],
  flags: FileFlags,
): Promise<void> {
  for (const target of targets) {
    const query = flags.recursive === true ? { recursive: 'true' } : {};
    (await ask(connection, parseRemotePath(target), 'DELETE', query)).resume();
  }
}

export async function listFiles(connection: ClusterConnection, target: string): Promise<void> {
  const remote = parseRemotePath(target.includes('/') ? target : `${target}/`);
  const answer = await ask(connection, remote, 'GET', {});
  if (answer.headers['muster-file-type'] !== 'directory') {
    answer.destroy();
    console.log(remote.path);
    return;
  }
  const { entries } = (await json(answer)) as { readonly entries: readonly FileEntry[] }; // the API's format for a directory
  const rows = entries
    .toSorted((a, b) => (a.name < b.name ? -1 : 1))
    .map(({ name, type, mode, user, group, sizeBytes, modifiedMs }) => [
      ...[type, mode.toString(8).padStart(4, '0'), `${user}:${group}`, `${sizeBytes}`],
      ...[new Date(modifiedMs).toISOString().slice(0, 16).replace('T', ' '), printable(name)],
    ]);
  console.log(formatTable(['TYPE', 'MODE', 'OWNER', 'BYTES', 'CHANGED', 'NAME'], rows));
}

function splitLast(files: readonly string[]): [sources: readonly string[], target: string] {
  const target = files.at(-1);
  if (target === undefined || files.length < 2) throw new UsageError('specify a source and a destination');
  const sources = files.slice(0, -1);
  const twins = Map.groupBy(sources, (source) => path.basename(source))
    .values()
    .find(({ length }) => length > 1);
  if (twins !== undefined)
    throw new UsageError(`${twins.join(' and ')} would overwrite each other in ${target}`);
  return [sources, target];
}

/** File names are untrusted, and a terminal would execute their control characters. */
function printable(name: string): string {
  return name.replace(/[\u0000-\u001f\u007f-\u009f]/g, '?');
}

function below(remote: RemotePath, source: string): RemotePath {
  if (source === '-') throw new UsageError('specify a destination file name for standard input');
  return { ...remote, path: path.posix.join(remote.path, path.basename(source)), isDirectory: false };
}

async function isLocalDirectory(target: string): Promise<boolean> {
  return stat(target).then(
    (found) => found.isDirectory(),
    () => target.endsWith('/'),
  );
}

async function ask(
  connection: ClusterConnection,
  { instance, path: place }: RemotePath,
  method: StreamingRequest['method'],
  query: Readonly<Record<string, string>>,
  body?: Readable,
): Promise<IncomingMessage> {
  const { endpoint, namespace, signal } = connection;
  const parameters = new URLSearchParams({ path: place, ...query });
  const whole = `${resourcePath(instances, { name: instance, namespace })}/files?${parameters.toString()}`;
  try {
    return await sendStreamingRequest(
      endpoint,
      { method, path: whole, ...(body === undefined ? {} : { body }) },
      signal,
    );
  } catch (error) {
    // The 404 may be for the instance or for the file. `getInstance` throws if the instance is the missing one.
    if (isApiError(error, 'NotFound')) await getInstance(connection, instance);
    throw error;
  }
}
