import { isApiError } from '../../../src/api/api-error.ts';
import type { ApiEndpoint } from '../../../src/runtime/api-connection.ts';
import { createClusterApi, type ClusterApiConnection } from '../../../src/runtime/create-cluster-api.ts';

// Longer than the pause of a test that polls.
const keptMs = 500;

export type SharedReader = <T>(
  endpoint: ApiEndpoint,
  read: (api: ClusterApiConnection) => Promise<T>,
) => Promise<T>;

/** Reads over the connection of the last read, if that was just now: a TLS handshake for each poll would keep a CPU busy. */
export function createSharedReader(): SharedReader {
  const resting = new Map<string, { readonly api: ClusterApiConnection; readonly timer: NodeJS.Timeout }[]>();

  const read: SharedReader = async (endpoint, work) => {
    const key = JSON.stringify(endpoint);
    const kept = resting.get(key) ?? [];
    resting.set(key, kept);
    const last = kept.pop();
    clearTimeout(last?.timer);
    const api = last?.api ?? createClusterApi(endpoint);
    try {
      const result = await work(api);
      const timer = setTimeout(() => void kept.shift()?.api.close(), keptMs).unref();
      kept.push({ api, timer });
      return result;
    } catch (error) {
      await api.close();
      // The member may have restarted since.
      if (last !== undefined && isApiError(error, 'ServiceUnavailable')) return await read(endpoint, work);
      throw error;
    }
  };
  return read;
}
