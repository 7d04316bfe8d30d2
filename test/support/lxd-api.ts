import assert from 'node:assert/strict';
import { request, type IncomingHttpHeaders, type IncomingMessage } from 'node:http';
import { once } from 'node:events';
import path from 'node:path';
import { buffer } from 'node:stream/consumers';
import { clusters, profiles, storagePools } from '../../src/api/generated/resources.ts';
import { parseJson } from '../../src/base/json-object.ts';
import type { ClusterApi } from '../../src/runtime/cluster-api.ts';
import { eventually } from './eventually.ts';
import { DaemonCluster } from './members/daemon-cluster.ts';

export interface LxdAnswer<T> {
  readonly code: number;
  readonly headers: IncomingHttpHeaders;
  readonly bytes: Buffer;
  readonly error: string;
  readonly operation: string;
  readonly metadata: T;
}

export interface LxdClient {
  /** `asked` begins with `/1.0`. */
  send<T = unknown>(
    method: string,
    asked: string,
    body?: object,
    headers?: Record<string, string>,
  ): Promise<LxdAnswer<T>>;
  /** Also waits for an operation. Returns the result, or the operation's metadata, and throws LXD's error. */
  call<T = unknown>(method: string, asked: string, body?: object): Promise<T>;
}

export function createLxdClient(socketPath: string): LxdClient {
  async function send<T>(method: string, asked: string, body?: object, headers = {}): Promise<LxdAnswer<T>> {
    const sent = request({ socketPath, method, path: asked, headers, agent: false }).on(
      'error',
      () => undefined,
    );
    sent.end(body === undefined || Buffer.isBuffer(body) ? body : JSON.stringify(body));
    const [response] = (await once(sent, 'response')) as [IncomingMessage];
    const bytes = await buffer(response);
    return {
      ...(parseJson(bytes.toString()) as LxdAnswer<T>),
      code: response.statusCode ?? 0,
      headers: response.headers,
      bytes,
    };
  }
  async function call<T>(method: string, asked: string, body?: object): Promise<T> {
    const { code, error, operation, metadata } = await send<T>(method, asked, body);
    if (code >= 400) throw new Error(`${code} ${error}`);
    if (code !== 202) return metadata;
    const { metadata: result } = await send<{ err: string; metadata: T }>('GET', `${operation}/wait`);
    if (result.err !== '') throw new Error(result.err);
    return result.metadata;
  }
  return { send, call };
}

export interface LxdMember extends LxdClient, AsyncDisposable {
  readonly cluster: DaemonCluster;
  /** The Kubernetes API, as the administrator. */
  readonly api: ClusterApi;
  /** The value for `LXD_DIR`. */
  readonly directory: string;
}

/** A member with simulated drivers, the pool `local`, and a default profile with a root disk. */
export async function startLxdMember(): Promise<LxdMember> {
  const cluster = await DaemonCluster.create();
  assert.equal((await cluster.init('n1')).code, 0);
  await cluster.start('n1', [], 'sim');
  const api = cluster.api('n1');
  const directory = path.join(cluster.dataDir('n1'), 'lxd');
  const { apiVersion } = profiles;
  const { signal } = new AbortController();
  const options = { fieldManager: 'test', isForced: true };
  const devices = { root: { type: 'disk', disk: { path: '/', pool: 'local' } } } as const;
  await eventually('a pool and a profile', 30_000, async () => {
    await api.apply(
      storagePools,
      { apiVersion, kind: 'StoragePool', metadata: { name: 'local' }, spec: { driver: 'dir' } },
      options,
      signal,
    );
    assert(await api.get(clusters, { name: 'cluster' }, signal), 'the member has yet to create its Cluster');
    const metadata = { name: 'default', namespace: 'default' };
    await api.apply(profiles, { apiVersion, kind: 'Profile', metadata, spec: { devices } }, options, signal);
  });
  const client = createLxdClient(path.join(directory, 'unix.socket'));
  return { ...client, cluster, api, directory, [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose]() };
}
