import { once } from 'node:events';
import { constants } from 'node:os';
import type { ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { StringDecoder } from 'node:string_decoder';
import { getSystemErrorMap } from 'node:util';
import { apiError, type StatusReason } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { findSpecRejection } from '../api/instance/instance-progress.ts';
import { isHeldForHandover } from '../api/placement/move.ts';
import { abortResponse } from '../apiserver/http/exchange.ts';
import { isTrue } from '../apiserver/http/request-info.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Session } from '../hostagent/exec/session.ts';
import { parseFileEntry, type FileEntry } from '../hostagent/instance/backend/file-work.ts';
import type {
  FileOwner,
  FileOperation,
  InstanceDriver,
  InstanceObservation,
} from '../hostagent/instance/driver.ts';
import { findAbsentMount } from './find-absent-mount.ts';
import { openInstance } from './open-instance.ts';
import { readUidOrGid } from './read-uid-or-gid.ts';

const maxEntriesBytes = 16 * 1024 * 1024;
const maxLineBytes = 8_192;
const archiveType = 'application/x-tar';

/**
 * `files?path=/etc/hosts`: GET reads a file or lists a directory, PUT writes a file, and DELETE removes it. With
 * `archive=true`, GET and PUT carry a tar archive, which may hold a whole tree. All content is streamed.
 */
export async function serveFiles(asked: SubresourceRequest, driver: InstanceDriver): Promise<void> {
  const { files } = driver;
  if (files === undefined) throw apiError('BadRequest', 'instances on this member have no files');
  const work = readWork(asked);
  const over = new AbortController();
  const signal = AbortSignal.any([asked.signal, over.signal]);
  try {
    const instance = asked.object as unknown as Instance; // the Instance was validated when stored
    const open = (hostName: string, observed: InstanceObservation): Promise<Session> => {
      requireMounts(instance, observed, work);
      return files(hostName, work, signal);
    };
    const session = await openInstance(driver, instance, open, 'also stopped');
    session.ended.catch(() => undefined);
    session.stderr.resume();
    if (work.action === 'get' || work.action === 'look') await sendEntry(session, work, asked.response);
    else if (work.action === 'pack') await sendArchive(session, work, asked.response);
    else await receive(session, work, asked);
  } finally {
    over.abort(new Error('the client has received everything'));
  }
}

function requireMounts(instance: Instance, { state, spec }: InstanceObservation, work: FileOperation): void {
  if (state !== 'Stopped') return;
  const { name } = instance.metadata;
  const unresolved = ['delete', 'get', 'look', 'pack'].includes(work.action)
    ? undefined
    : findSpecRejection(instance);
  if (unresolved !== undefined) {
    const message = `instance ${name} is stopped, and the mounts over ${work.path} are unknown: ${unresolved}`;
    throw apiError('Conflict', message);
  }
  const mount = findAbsentMount(spec?.devices ?? [], work);
  if (mount === undefined) return;
  const message = `instance ${name} is stopped, and ${mount} is mounted only while it runs: "muster start ${name}" starts it`;
  throw apiError('Conflict', message);
}

function readWork({ verb, query }: SubresourceRequest): FileOperation {
  if (query.has('action')) return readAction(verb, query);
  const path = readPath(query, 'path');
  const isArchive = isTrue(query.get('archive'));
  const user = readUidOrGid(query, 'user');
  const group = readUidOrGid(query, 'group');
  switch (verb) {
    case 'get':
      return { action: isArchive ? 'pack' : 'get', path };
    case 'delete':
      return { action: 'delete', path, isRecursive: isTrue(query.get('recursive')) };
    default:
      if (isArchive) return { action: 'unpack', path, owner: readOverrides(query) };
      return {
        action: 'put',
        path,
        makesParents: isTrue(query.get('parents')),
        owner: { mode: readMode(query.get('mode') ?? '644'), user, group },
        required: readRequired(query.get('require') ?? ''),
      };
  }
}

/**
 * Parses a request with `action`. Its path is in `at` instead of `path`, so that an older member, which ignores `action`,
 * rejects the request instead of overwriting the file.
 */
function readAction(verb: SubresourceRequest['verb'], query: URLSearchParams): FileOperation {
  const action = query.get('action');
  const path = readPath(query, 'at');
  const target = query.get('target') ?? '';
  if (verb === 'get' && action === 'look') return { action, path };
  if (verb === 'update' && action === 'append') return { action, path };
  if (verb === 'update' && action === 'symlink') {
    if (target === '' || target.includes('\0')) throw apiError('BadRequest', 'a symlink needs a target');
    return { action, path, target };
  }
  if (verb !== 'update' || (action !== 'update' && action !== 'mkdir'))
    throw apiError('BadRequest', 'action must be look for GET, or update, append, mkdir or symlink for PUT');
  const mode = readMode(query.get('mode') ?? (action === 'mkdir' ? '755' : '644'));
  const owner = { mode, user: readUidOrGid(query, 'user'), group: readUidOrGid(query, 'group') };
  return { action, path, owner, required: ['user', 'group'], makesParents: false };
}

function readPath(query: URLSearchParams, name: string): string {
  const path = query.get(name) ?? '';
  if (path.startsWith('/') && !path.includes('\0')) return path;
  throw apiError('BadRequest', `${name} must be an absolute path, not "${path}"`);
}

/** Returns the overrides for the owner and mode of an archive's entries. A user without a group gets group 0. */
function readOverrides(query: URLSearchParams): Partial<FileOwner> {
  const mode = query.get('mode');
  return {
    ...(query.has('user') ? { user: readUidOrGid(query, 'user') } : {}),
    ...(query.has('user') || query.has('group') ? { group: readUidOrGid(query, 'group') } : {}),
    ...(mode === null ? {} : { mode: readMode(mode) }),
  };
}

function readRequired(text: string): readonly ('group' | 'user')[] {
  const ids = text === '' ? [] : text.split(',');
  if (ids.every((id) => id === 'user' || id === 'group')) return ids;
  throw apiError('BadRequest', `require must be "user", "group" or "user,group", not "${text}"`);
}

function readMode(text: string): number {
  if (/^[0-7]{1,4}$/.test(text)) return parseInt(text, 8);
  throw apiError('BadRequest', `mode must be an octal number such as 644, not "${text}"`);
}

async function sendEntry(session: Session, work: FileOperation, response: ServerResponse): Promise<void> {
  const line = await readLine(session.stdout);
  if (line === undefined) throw await explain(session, work);
  const entry = parseFileEntry(line);
  response.statusCode = 200;
  for (const [name, value] of Object.entries(describeEntry(entry))) response.setHeader(name, value);
  if (entry.type === 'directory') {
    response.setHeader('content-type', 'application/json');
    await pipeline(session.stdout, formatEntries, response);
    return;
  }
  response.setHeader('content-type', 'application/octet-stream');
  // Files of the kernel and of lxcfs report a size that has nothing to do with their content.
  if (entry.sizeBytes === 0 || /^\/(proc|sys)\//.test(work.path)) return sendToEnd(session, response);
  response.setHeader('content-length', `${entry.sizeBytes}`);
  // Cut at the announced size: a growing file would overrun into the next response. A shrinking one breaks the connection.
  await pipeline(
    session.stdout,
    (chunks: AsyncIterable<Buffer>) => cutOff(chunks, entry.sizeBytes),
    response,
  );
}

function describeEntry({ type, mode, user, group, modifiedMs }: FileEntry): Record<string, string> {
  return {
    'muster-file-type': type,
    'muster-file-mode': mode.toString(8).padStart(4, '0'),
    'muster-file-owner': `${user}:${group}`,
    'last-modified': new Date(modifiedMs).toUTCString(),
  };
}

async function* cutOff(chunks: AsyncIterable<Buffer>, sizeBytes: number): AsyncGenerator<Buffer> {
  let left = sizeBytes;
  for await (const chunk of chunks) {
    if (left > 0) yield chunk.subarray(0, left);
    left -= chunk.length;
  }
  if (left > 0) throw new Error('the file was truncated while it was read');
}

async function sendArchive(session: Session, work: FileOperation, response: ServerResponse): Promise<void> {
  // Wait for the first bytes, because an error response is no longer possible once the archive has begun.
  if (!session.stdout.readableEnded)
    await Promise.race([once(session.stdout, 'readable'), once(session.stdout, 'end')]);
  if (session.stdout.readableLength === 0) throw await explain(session, work);
  response.statusCode = 200;
  response.setHeader('content-type', archiveType);
  await sendToEnd(session, response);
}

async function sendToEnd(session: Session, response: ServerResponse): Promise<void> {
  await pipeline(session.stdout, response, { end: false });
  if ((await session.ended) === 0) response.end();
  else abortResponse(response);
}

async function receive(session: Session, work: FileOperation, asked: SubresourceRequest): Promise<void> {
  const { request, response } = asked;
  const sent =
    work.action === 'delete'
      ? Promise.resolve(session.stdin.end())
      : pipeline(request, session.stdin).catch(() => undefined); // `session.ended` reports the cause
  session.stdout.resume();
  const error = await session.ended;
  await sent;
  if (error !== 0) throw toApiError(error, work);
  await requireSameDisk(asked, work);
  response.statusCode = 200;
  response.setHeader('content-type', 'application/json');
  response.end('{"kind":"Status","apiVersion":"v1","metadata":{},"status":"Success"}\n');
}

/** A move does not wait for a slow upload, so what was written may have missed the last copy of the disk. */
async function requireSameDisk(
  { object, readAgain }: SubresourceRequest,
  { action, path }: FileOperation,
): Promise<void> {
  const before = object as unknown as Instance; // both are stored Instances
  const now = (await readAgain()) as unknown as Instance; // both are stored Instances
  if (!isHeldForHandover(now) && now.status?.epoch === before.status?.epoch) return;
  throw apiError(
    'Conflict',
    `${action} ${path}: the instance moved during the request, so the change may be lost; repeat it`,
  );
}

async function explain(session: Session, work: FileOperation): Promise<Error> {
  return toApiError(await session.ended, work);
}

// Node's map of errors lacks these.
const { EBADMSG: badMessage, EDQUOT: overQuota, ERANGE: unmappedId } = constants.errno;
const reasons: Readonly<Record<string, StatusReason>> = {
  EACCES: 'Forbidden',
  EEXIST: 'Conflict',
  EINVAL: 'BadRequest',
  EISDIR: 'BadRequest',
  ENOENT: 'NotFound',
  ENOSPC: 'InsufficientStorage',
  ENOTDIR: 'NotFound',
  ENOTEMPTY: 'Conflict',
  EPERM: 'Forbidden',
};

function toApiError(errno: number, work: FileOperation): Error {
  const doing = `${work.action} ${work.path}`;
  const ids = errno === unmappedId ? listRequiredIds(work) : [];
  if (ids.length > 0) {
    const advice = 'use a lower ID, or raise security.idmap.size';
    return apiError(
      'BadRequest',
      `${doing}: ${ids.join(' or ')} is outside the instance's ID map; ${advice}`,
    );
  }
  if (errno === badMessage)
    return apiError('BadRequest', `${doing}: the upload is not a complete tar archive`);
  if (errno === overQuota) return apiError('InsufficientStorage', `${doing}: its disk or volume is full`);
  const [code, message] = getSystemErrorMap().get(-errno) ?? ['', `error ${errno}`];
  const what = code === 'EINVAL' ? 'neither a file nor a directory' : message;
  return apiError(reasons[code] ?? 'InternalError', `${doing}: ${what}`);
}

function listRequiredIds(work: FileOperation): readonly string[] {
  if (!('owner' in work)) return [];
  const ids = work.action === 'unpack' ? (['user', 'group'] as const) : (work.required ?? []);
  return ids.flatMap((id) => (work.owner?.[id] === undefined ? [] : [`${id} ${work.owner[id]}`]));
}

/** Reads up to and including a NUL, and returns the text before it. Returns undefined if the stream ends first. */
async function readLine(stream: Readable): Promise<string | undefined> {
  let found = Buffer.alloc(0);
  for (;;) {
    const chunk = stream.read() as Buffer | null; // no encoding is set
    if (chunk === null) {
      if (stream.readableEnded || stream.destroyed) return undefined;
      await Promise.race([once(stream, 'readable'), once(stream, 'end')]);
      continue;
    }
    found = Buffer.concat([found, chunk]);
    const end = found.indexOf(0);
    if (end >= 0) {
      stream.unshift(found.subarray(end + 1));
      return found.toString('utf8', 0, end);
    }
    if (found.length > maxLineBytes) return undefined;
  }
}

/** Streams the entries, because a guest agent can cheaply invent a million of them for each of many requests. */
async function* formatEntries(chunks: AsyncIterable<Buffer>): AsyncGenerator<string> {
  const decoder = new StringDecoder();
  let rest = '';
  let separator = '';
  let bytes = 0;
  yield '{"entries":[';
  for await (const chunk of chunks) {
    const lines = (rest + decoder.write(chunk)).split('\0');
    rest = lines.pop() ?? '';
    bytes += chunk.length;
    if (bytes > maxEntriesBytes || rest.length > maxLineBytes)
      throw new Error('the directory listing is too large');
    if (lines.length === 0) continue;
    yield separator + lines.map((line) => JSON.stringify(parseFileEntry(line))).join();
    separator = ',';
  }
  yield ']}\n';
}
