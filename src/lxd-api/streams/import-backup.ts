import { createInterface } from 'node:readline';
import { Readable } from 'node:stream';
import { createGunzip } from 'node:zlib';
import type { ImportStatus } from '../../api/formats/export-index.ts';
import { instances } from '../../api/generated/resources.ts';
import { unacceptedSettingsAnnotation } from '../../api/instance/awaited-grant.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { resourcePath, type Resource } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import { createByteReader, readSome } from '../../base/tar/byte-reader.ts';
import { withQuery } from '../../runtime/request.ts';
import { sendStreamingRequest } from '../../runtime/send-streaming-request.ts';
import type { Call, StartOperationOptions } from '../call.ts';
import { pathOf } from '../collection.ts';
import { checkName, findObject } from '../objects.ts';
import { LxdError, notSupported, type Reply } from '../reply.ts';
import { readHeader } from './subresource.ts';
import { toObjectName } from '../../api/formats/lxd-name.ts';
import { grantNewHostAccess } from '../instances/grants.ts';

const gzipMagic = Buffer.of(0x1f, 0x8b);

type Resources = NonNullable<StartOperationOptions['resources']>;

/** `POST /instances` with an archive as its body. */
export async function importBackup(call: Call): Promise<Reply> {
  for (const header of ['devices', 'config'])
    if (readHeader(call, header) !== undefined) throw notSupported(`Overriding the ${header} of a backup`);
  const given = readHeader(call, 'name');
  const name = given === undefined ? '-' : checkName('instance', given);
  const pool = readHeader(call, 'pool');
  const query = pool === undefined ? {} : { query: { pool: toObjectName(pool) } };
  return importArchive(call, instances, { name, ...query }, (imported) => ({
    instances: [pathOf(['instances', imported], call.namespace)],
  }));
}

/** The name `-` stands for the one in the archive. Replies once the upload has been accepted. */
export async function importArchive<T extends KubernetesObject>(
  call: Call,
  resource: Resource<T>,
  { name, query }: { readonly name: string; readonly query?: { readonly pool: string } },
  locate: (name: string) => Resources,
): Promise<Reply> {
  const subject = resourcePath(resource, { namespace: call.namespace, name });
  const path = withQuery(`${subject}/import`, { ...query, atomic: 'true', target: call.target });
  const body = Readable.from(decompress(call.request));
  // The progress is read after the client's request has ended, so only the upload depends on its connection.
  const answer = await sendStreamingRequest(call.endpoint, { method: 'PUT', path, body }, call.lasting);
  try {
    const statuses = readStatuses(answer);
    const { value: first } = await statuses.next();
    if (first === undefined) throw new LxdError(500, 'The import ended without a result');
    return call.startOperation({
      description: 'Restoring backup',
      resources: locate(first.name),
      async run(lasting) {
        const made =
          resource.kind === instances.kind ? await findObject(lasting, instances, first.name) : undefined;
        if (
          made !== undefined &&
          made.metadata.uid === first.uid &&
          made.metadata.annotations?.[unacceptedSettingsAnnotation] === undefined
        )
          await grantNewHostAccess(lasting, [[undefined, made]]);
        let last = first;
        for await (const status of statuses) last = status;
        if (last.phase !== 'Succeeded') throw new Error(last.message ?? 'The import ended without a result');
      },
    });
  } catch (error) {
    answer.destroy();
    throw error;
  }
}

/** The `import` subresource takes only a plain tar archive. */
export async function* decompress(upload: Readable): AsyncGenerator<Buffer> {
  // Destroying the request would also destroy the error reply.
  const reader = createByteReader(upload.iterator({ destroyOnReturn: false }));
  try {
    const magic = await reader.peek(2);
    const content = Readable.from(readSome(reader));
    yield* magic.equals(gzipMagic) ? gunzip(content) : content;
  } catch (error) {
    throw new LxdError(400, `Cannot read the backup: ${describeError(error)}`);
  }
}

/** Avoids `compose()`, which stops listening when the input ends, so a truncated file's error would crash the process. */
async function* gunzip(content: Readable): AsyncGenerator<Buffer> {
  const output = createGunzip().on('error', () => undefined);
  try {
    yield* content.on('error', (error) => output.destroy(error)).pipe(output);
  } finally {
    content.destroy();
  }
}

async function* readStatuses(input: NodeJS.ReadableStream): AsyncGenerator<ImportStatus, undefined> {
  for await (const line of createInterface({ input })) yield JSON.parse(line) as ImportStatus; // written by this member's own API
}
