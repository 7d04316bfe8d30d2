import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { stripVTControlCharacters } from 'node:util';
import { instances } from '../../../api/generated/resources.ts';
import { resourcePath } from '../../../api/resource.ts';
import { orAborted } from '../../../base/or-aborted.ts';
import { briefLine } from '../../../base/plain-line.ts';
import { runRemote } from '../../../runtime/run-remote.ts';
import { sendContent } from '../../../runtime/send-content.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';

const logFile = '/var/log/cloud-init-output.log';
const maxLines = 25;
const maxChars = 16_384;
const readMs = 30_000;

/** Returns the tail of cloud-init's output, or of the console log if the VM's agent does not answer. */
export async function readBootLog(
  { endpoint, namespace }: ClusterConnection,
  name: string,
): Promise<readonly string[]> {
  const path = resourcePath(instances, { name, namespace });
  let text = '';
  const sink = new Writable({
    write(chunk: Buffer, _encoding, done) {
      text = (text + chunk.toString()).slice(-maxChars);
      done();
    },
  });
  const command = ['tail', `-n${maxLines}`, logFile].map((word) => `command=${encodeURIComponent(word)}`);
  const isRead = await runRemote(endpoint, `${path}/exec?${command.join('&')}&stdout=true&stderr=true`, {
    stdout: sink,
    stderr: sink,
  })
    .then((program) => orAborted(program.ended, AbortSignal.timeout(readMs)).finally(() => program.close()))
    .then(
      (code) => code === 0,
      () => false,
    );
  if (!isRead) {
    text = '';
    const asked = { method: 'GET', path: `${path}/log?tailLines=${maxLines}` } as const;
    await pipeline(await sendContent(endpoint, asked, AbortSignal.timeout(readMs)), sink);
  }
  const lines = stripVTControlCharacters(text).trimEnd().split('\n').slice(-maxLines);
  return [`the end of ${isRead ? logFile : 'its console'}:`, ...lines.map((line) => briefLine(line, 200))];
}
