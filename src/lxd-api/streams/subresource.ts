import type { Instance } from '../../api/generated/instance.ts';
import { instances } from '../../api/generated/resources.ts';
import { execInInstance, type RemoteProgram, type RemoteStreams } from '../../runtime/exec-in-instance.ts';
import type { Call } from '../call.ts';
import { getInstance } from '../instances/read-related-objects.ts';
import { LxdError } from '../reply.ts';

/** Returns the instance if it is running. Otherwise throws with LXD's exact error messages, because Ansible matches on them. */
export async function getRunningInstance(call: Call): Promise<Instance> {
  const instance = await getInstance(call);
  const state = instance.status?.state ?? 'Pending';
  if (state === 'Frozen') throw new LxdError(400, 'Instance is frozen');
  if (['Pending', 'Preparing', 'Stopped'].includes(state)) throw new LxdError(400, 'Instance is not running');
  return instance;
}

export function subresourcePath(
  { namespace = '', name }: Pick<Instance['metadata'], 'name' | 'namespace'>,
  subresource: string,
  query: ConstructorParameters<typeof URLSearchParams>[0] = {},
): string {
  const object = `/apis/${instances.apiVersion}/namespaces/${namespace}/instances/${encodeURIComponent(name)}`;
  return `${object}/${subresource}?${new URLSearchParams(query).toString()}`;
}

/** Opens a WebSocket subresource as the caller. */
export function openSession(
  { endpoint }: Call,
  path: string,
  streams: RemoteStreams,
): Promise<RemoteProgram> {
  // The in-process connection has no TLS.
  return execInInstance({ ...endpoint, server: endpoint.server.replace(/^https/, 'http') }, path, streams);
}

/** LXD's clients send `X-LXD-NAME`, and Incus' send `X-Incus-NAME`. */
export function readHeader({ request: { headers } }: Call, name: string): string | undefined {
  return (headers[`x-lxd-${name}`] ?? headers[`x-incus-${name}`])?.toString() || undefined;
}
