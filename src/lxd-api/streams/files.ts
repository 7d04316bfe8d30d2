import type { IncomingMessage } from 'node:http';
import { posix } from 'node:path';
import { Readable } from 'node:stream';
import { json, text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { isApiError } from '../../api/api-error.ts';
import { createDeadline } from '../../base/deadline.ts';
import { raceWithAbort } from '../../base/race-with-abort.ts';
import { sendStreamingRequest, type StreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { Call } from '../call.ts';
import { getInstance } from '../instances/read-related-objects.ts';
import { LxdError, syncResponse, type Reply } from '../reply.ts';
import { readHeader, subresourcePath } from './subresource.ts';

const maxTargetBytes = 4_095;
const targetMs = 30_000;

/** Serves a GET or HEAD request for a file in an instance. */
export async function getFile(call: Call): Promise<Reply | undefined> {
  const { request, response } = call;
  const at = readPath(call);
  const answer = await askFiles(call, { method: 'GET' }, { action: 'look', at });
  const type = String(answer.headers['muster-file-type']);
  const headers = describeFile(answer, type);
  const length = answer.headers['content-length'];
  const raw = { ...headers, 'content-type': 'application/octet-stream' };
  const sized = { ...raw, ...(type === 'file' && length !== undefined && { 'content-length': length }) };
  if (request.method === 'HEAD') {
    answer.destroy();
    response.writeHead(200, sized).end();
  } else if (type === 'directory') {
    const { entries } = (await json(answer)) as { entries: readonly { name: string }[] }; // the member limits the response's size
    return { ...syncResponse(entries.map(({ name }) => name)), headers };
  } else if (type === 'symlink') {
    // LXD returns an absolute target.
    const target = posix.resolve(posix.dirname(at), await readTarget(answer));
    response.writeHead(200, raw).end(target);
  } else await pipeline(answer, response.writeHead(200, sized));
  return undefined;
}

export async function postFile(call: Call): Promise<Reply> {
  const at = readPath(call);
  const type = readHeader(call, 'type') ?? 'file';
  const write = readHeader(call, 'write') ?? 'overwrite';
  if (write !== 'overwrite' && write !== 'append') throw new LxdError(400, `Bad file write mode: ${write}`);
  const put = async (query: Record<string, string>, body = Readable.from([])): Promise<Reply> => {
    await text(await askFiles(call, { method: 'PUT', body }, { ...query, at }));
    return syncResponse();
  };
  if (type === 'directory') return put({ action: 'mkdir', ...readOwner(call, '750') });
  if (type === 'file')
    return put(
      write === 'append' ? { action: 'append' } : { action: 'update', ...readOwner(call, '644') },
      call.request,
    );
  if (type !== 'symlink') throw new LxdError(400, `Bad file type: ${type}`);
  using deadline = createDeadline(call.clock, targetMs, 'reading the target of the symlink', call.signal);
  const target = await raceWithAbort(readTarget(call.request), deadline.signal);
  return await put({ action: 'symlink', target });
}

export async function deleteFile(call: Call): Promise<Reply> {
  await text(await askFiles(call, { method: 'DELETE' }, { path: readPath(call) }));
  return syncResponse();
}

async function askFiles(
  call: Call,
  exchange: Omit<StreamingRequest, 'path'>,
  query: Record<string, string>,
): Promise<IncomingMessage> {
  const path = subresourcePath((await getInstance(call)).metadata, 'files', query);
  return sendStreamingRequest(call.endpoint, { ...exchange, path }, call.signal).catch((error: unknown) => {
    throw isApiError(error, 'NotFound') ? new LxdError(404, 'Not Found') : error;
  });
}

function readPath({ query }: Call): string {
  const path = query.get('path') ?? '';
  if (path === '') throw new LxdError(400, 'Missing path argument');
  return path.startsWith('/') ? path : `/${path}`;
}

/** Clients send -1 for a value that is not set. The member validates the others. */
function readOwner(call: Call, defaultMode: string): Record<string, string> {
  const read = (name: string): string | undefined => {
    const value = readHeader(call, name);
    return value === '-1' ? undefined : value;
  };
  const mode = read('mode')?.replace(/^0o?(?=\d)/, '') ?? defaultMode;
  // Some clients send the whole `st_mode`, with the file's type.
  return {
    user: read('uid') ?? '0',
    group: read('gid') ?? '0',
    mode: /^[0-7]+$/.test(mode) ? mode.slice(-4) : mode,
  };
}

async function readTarget(stream: Readable): Promise<string> {
  let target = Buffer.alloc(0);
  for await (const chunk of stream.iterator({ destroyOnReturn: false })) {
    target = Buffer.concat([target, chunk as Buffer]); // no encoding is set
    if (target.length > maxTargetBytes)
      throw new LxdError(400, `The target of a symlink is limited to ${maxTargetBytes} bytes`);
  }
  return target.toString();
}

function describeFile({ headers }: IncomingMessage, type: string): Record<string, string> {
  const [uid = '', gid = ''] = String(headers['muster-file-owner']).split(':');
  // LXD shows only the permission bits.
  const fields = Object.entries({
    uid,
    gid,
    type,
    mode: `0${String(headers['muster-file-mode']).slice(-3)}`,
  });
  const named = ['X-LXD', 'X-Incus'].flatMap((prefix) =>
    fields.map(([name, value]) => [`${prefix}-${name}`, value] as const),
  );
  return { ...Object.fromEntries(named), 'last-modified': headers['last-modified'] ?? '' };
}
