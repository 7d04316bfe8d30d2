import { StringDecoder } from 'node:string_decoder';
import { Transform } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { isApiError } from '../../api/api-error.ts';
import { instances } from '../../api/generated/resources.ts';
import { resourcePath } from '../../api/resource.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { getInstance } from './shared/instance-access.ts';

interface LogFlags {
  readonly follow?: boolean;
  readonly lines?: string;
  readonly probes?: boolean;
}

export async function printLog(connection: ClusterConnection, name: string, flags: LogFlags): Promise<void> {
  const { endpoint, namespace, signal } = connection;
  const query = new URLSearchParams({
    follow: `${flags.follow === true}`,
    ...(flags.probes === true && { probes: 'true' }),
    ...(flags.lines === undefined ? {} : { tailLines: flags.lines }),
  });
  const path = `${resourcePath(instances, { name, namespace })}/log?${query.toString()}`;
  try {
    const answer = await sendStreamingRequest(endpoint, { method: 'GET', path }, signal);
    const { stdout } = process;
    if (stdout.isTTY) await pipeline(answer, createPlainText(), stdout, { end: false });
    else await pipeline(answer, stdout, { end: false });
  } catch (error) {
    // `getInstance` throws a better error, which lists the existing instances.
    if (isApiError(error, 'NotFound')) await getInstance(connection, name);
    throw error;
  }
}

/** Strips control sequences: the guest chose these bytes, and a terminal would execute them. */
function createPlainText(): Transform {
  const decoder = new StringDecoder();
  const clean = (text: string): string =>
    text.replace(/\u001b\[[\d;]*[A-Za-z]|[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/g, '');
  return new Transform({
    transform: (chunk: Buffer, _encoding, done) => done(null, clean(decoder.write(chunk))),
    flush: (done) => done(null, clean(decoder.end())),
  });
}
