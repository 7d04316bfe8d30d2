import { pipeline } from 'node:stream/promises';
import { isApiError } from '../../api/api-error.ts';
import type { Instance } from '../../api/generated/instance.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { Call } from '../call.ts';
import { pathOf } from '../collection.ts';
import { getInstance } from '../instances/read-related-objects.ts';
import { LxdError, notFound, syncResponse, type Reply } from '../reply.ts';
import { execOutputRecordingsOf } from './recordings.ts';
import { subresourcePath } from './subresource.ts';

const consoleFile = 'console.log';
const contentType = { 'content-type': 'application/octet-stream' };

export async function listLogs(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  const recorded = execOutputRecordingsOf(call)
    .list(call)
    .map(({ file }) => file);
  const files = [consoleFile, nameDriverLog(instance), ...recorded];
  return syncResponse(files.map((file) => pathOf(['instances', instance.metadata.name, 'logs', file])));
}

export async function listExecOutputLogs(call: Call): Promise<Reply> {
  const { name } = (await getInstance(call)).metadata;
  return syncResponse(
    execOutputRecordingsOf(call)
      .list(call)
      .map(({ file }) => pathOf(['instances', name, 'logs', 'exec-output', file])),
  );
}

export async function sendLog(call: Call): Promise<undefined> {
  const file = call.param('file');
  if (file === consoleFile) return sendConsoleLog(call);
  const instance = await getInstance(call);
  const recording = execOutputRecordingsOf(call)
    .list(call)
    .find((one) => one.file === file);
  const content =
    file === nameDriverLog(instance)
      ? formatConditions(instance)
      : recording?.buffer.subarray(0, recording.size);
  if (content === undefined) throw notFound('Log file');
  call.response.writeHead(200, { ...contentType, 'content-length': content.length }).end(content);
}

export async function deleteLog(call: Call): Promise<Reply> {
  const instance = await getInstance(call);
  const file = call.param('file');
  const recordings = execOutputRecordingsOf(call);
  if (file === consoleFile || file === nameDriverLog(instance))
    throw new LxdError(400, `${file} may not be deleted`);
  const recording = recordings.list(call).find((one) => one.file === file);
  if (recording === undefined) throw notFound('Log file');
  recordings.remove(recording);
  return syncResponse();
}

export async function sendConsoleLog(call: Call): Promise<undefined> {
  const { metadata } = await getInstance(call);
  const path = subresourcePath(metadata, 'log');
  const log = await sendStreamingRequest(call.endpoint, { method: 'GET', path }, call.signal).catch(
    (error: unknown) => {
      // No member has created the instance yet, so it has logged nothing.
      if (isApiError(error, 'Conflict')) return [];
      throw error;
    },
  );
  await pipeline(log, call.response.writeHead(200, contentType));
}

/** The file that `lxc info --show-log` asks for. */
function nameDriverLog({ spec }: Instance): string {
  return spec.type === 'virtual-machine' ? 'qemu.log' : 'lxc.log';
}

/** Muster reports the driver's errors in the conditions. */
function formatConditions({ status }: Instance): Buffer {
  const lines = (status?.conditions ?? [])
    .filter(({ message }) => message)
    .map((one) => `${one.lastTransitionTime} ${one.type}=${one.status} ${one.reason}: ${one.message}\n`);
  return Buffer.from(lines.join(''));
}
