// For a member that cannot reach a destination: the member that runs the restore serves its files, still encrypted.
import { json } from 'node:stream/consumers';
import { apiError, ignoreReasons } from '../api/api-error.ts';
import type { ApiEndpoint } from '../runtime/api-connection.ts';
import { withQuery } from '../runtime/request.ts';
import { sendStreamingRequest } from '../runtime/send-streaming-request.ts';
import type { BackupStore, Chunks, TreeFile } from './backup-store.ts';

const directoryPattern = /^[a-z][a-z\d-]*(\.restic(\/(keys|index|snapshots|data\/[\da-f]{2}))?)?$/;
const filePattern = /^[a-z\d][a-z\d.-]*$/;

/** `path` is that of `backuprestores/files`, and `fixed` the query of every request. */
export function openRelayedStore(
  endpoint: ApiEndpoint,
  path: string,
  fixed: Readonly<Record<string, string>>,
): BackupStore {
  const get = (query: Readonly<Record<string, string>>, signal: AbortSignal) =>
    sendStreamingRequest(endpoint, { method: 'GET', path: withQuery(path, { ...fixed, ...query }) }, signal);
  const refuse = (): Promise<never> => Promise.reject(new Error('a relayed backup can only be read'));
  return {
    listTree: async (directory, signal) => (await json(await get({ directory }, signal))) as TreeFile[], // see below
    open(directory, file, signal, range) {
      const start = range && { start: `${range.start}` };
      const end = range?.end !== undefined && { end: `${range.end}` };
      return get({ directory, file, ...start, ...end }, signal).catch(ignoreReasons('NotFound'));
    },
    listDirectories: refuse,
    write: refuse,
    remove: refuse,
  };
}

/** Returns the body for a request of `openRelayedStore`. */
export async function answerRelayedRequest(
  backupStore: BackupStore,
  query: URLSearchParams,
  signal: AbortSignal,
): Promise<Chunks | readonly string[]> {
  const directory = query.get('directory') ?? '';
  const file = query.get('file');
  const [start, end] = ['start', 'end'].map((key) => (query.has(key) ? Number(query.get(key)) : undefined));
  const isRange = [start, end].every((one = 0) => Number.isSafeInteger(one) && one >= 0);
  if (!directoryPattern.test(directory) || (file !== null && !filePattern.test(file)) || !isRange)
    throw apiError('BadRequest', 'that is not a part of a backup');
  if (file === null) return [JSON.stringify(await backupStore.listTree(directory, signal))];
  const chunks = await backupStore.open(
    directory,
    file,
    signal,
    start === undefined ? start : { start, end },
  );
  if (chunks === undefined) throw apiError('NotFound', `${directory}/${file} is missing`);
  return chunks;
}
