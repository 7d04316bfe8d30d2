import type { Instance } from '../../../src/api/generated/instance.ts';
import {
  clusters,
  images,
  instances,
  members,
  networks,
  profiles,
  storagePools,
} from '../../../src/api/generated/resources.ts';
import { musterApiVersion, type KubernetesObject } from '../../../src/api/meta.ts';
import { parseKey } from '../../../src/api/resource.ts';
import type { TestAgent } from './test-host.ts';

export function buildObject(kind: string, name: string, rest: object): KubernetesObject {
  const namespace = ['Instance', 'Image', 'Profile'].includes(kind) ? { namespace: 'default' } : {};
  return { apiVersion: musterApiVersion, kind, metadata: { name, ...namespace, finalizers: [] }, ...rest };
}

/** As the controller leaves it: held by its finalizer, and placed on the only member. */
export function buildPlacedInstance(name: string, spec: object = {}): KubernetesObject {
  const instance = buildObject('Instance', name, {
    spec: { image: 'busybox', ...spec },
    status: { member: 'm1', epoch: 1 },
  });
  instance.metadata.finalizers = ['muster.dev/instance'];
  return instance;
}

/** What an instance of busybox refers to: a pool, a network with this address, a profile and the image. */
export async function createSurroundings(
  agent: TestAgent,
  ipv4Address: string,
  pool: object = { driver: 'dir' },
): Promise<void> {
  const devices = {
    root: { type: 'disk', disk: { path: '/', pool: 'default' } },
    eth0: { type: 'nic', nic: { network: 'muster0' } },
  };
  for (const [resource, object] of [
    [members, buildObject('Member', 'm1', { spec: { address: 'm1:8443' } })],
    [storagePools, buildObject('StoragePool', 'default', { spec: pool })],
    [networks, buildObject('Network', 'muster0', { spec: { type: 'bridge' }, status: { ipv4Address } })],
    [profiles, buildObject('Profile', 'default', { spec: { devices } })],
    [images, buildObject('Image', 'busybox', { spec: { source: { file: 'busybox.tar.xz', member: 'm1' } } })],
  ] as const) {
    await agent.ask({ verb: 'create', resource, object });
  }
  await turnTrashOff(agent);
}

/** So that a test can check that nothing is left. */
export async function turnTrashOff(agent: TestAgent): Promise<void> {
  const object = buildObject('Cluster', 'cluster', { spec: { trash: { retentionHours: 0 } } });
  await agent.ask({ verb: 'create', resource: clusters, object });
}

export async function getInstance(agent: TestAgent, name: string): Promise<Instance | undefined> {
  const key = parseKey(`default/${name}`);
  return (await agent.ask({ verb: 'get', resource: instances, name: key })) as Instance | undefined;
}
