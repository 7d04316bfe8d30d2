import { copyFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { isTrue } from '../../../src/api/conditions.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { images, instances, networks, profiles, storagePools } from '../../../src/api/generated/resources.ts';
import { musterApiVersion, type KubernetesObject } from '../../../src/api/meta.ts';
import type { Resource } from '../../../src/api/resource.ts';
import { instanceHostName } from '../../../src/hostagent/shared/instance-names.ts';
import { createTestHost, eventually, type TestAgent, type TestHost } from './test-host.ts';

/** A host with an agent and a network, on which some namespaces may run instances. */
export interface Tenants {
  readonly host: TestHost;
  readonly agent: TestAgent;
  create(
    resource: Resource<KubernetesObject>,
    name: string,
    rest: object,
    namespace?: string,
  ): Promise<unknown>;
  createInstance(namespace: string, name: string, spec?: object): Promise<unknown>;
  until(namespace: string, name: string, isRight: (seen: Instance) => boolean): Promise<Instance>;
  startInstance(namespace: string, name: string, spec?: object): Promise<Running>;
  /** As root of the container, in its namespaces and within its limits. */
  within(instance: Pick<Running, 'hostName'>, ...command: readonly string[]): string;
}

export interface Running {
  /** What the host calls it. */
  readonly hostName: string;
  readonly pid: number;
  readonly address: string;
  readonly hwaddr: string;
}

export async function openTenants(
  name: string,
  namespaces: readonly string[],
  network: { readonly spec: object; readonly status: object },
): Promise<Tenants> {
  const host = await createTestHost(name);
  const agent = await host.startAgent();
  const create: Tenants['create'] = (resource, objectName, rest, namespace) => {
    const metadata = { name: objectName, finalizers: [], ...(namespace === undefined ? {} : { namespace }) };
    const object = { apiVersion: musterApiVersion, kind: resource.kind, metadata, ...rest };
    return agent.ask({ verb: 'create', resource, object });
  };
  const createInstance: Tenants['createInstance'] = (namespace, instance, spec = {}) =>
    create(
      instances,
      instance,
      { spec: { image: 'busybox', ...spec }, status: { member: 'm1', epoch: 1 } },
      namespace,
    );
  const until: Tenants['until'] = (namespace, instance, isRight) =>
    eventually(
      async () =>
        (await agent.ask({
          verb: 'get',
          resource: instances,
          name: { namespace, name: instance },
        })) as Instance,
      isRight,
    );
  const within: Tenants['within'] = ({ hostName }, ...command) =>
    host.run(
      ...(['lxc-attach', '-P', join(host.dataDir, 'instances'), '-n', hostName, '--'] as const),
      ...['/bin/busybox', ...command],
    );

  await create(storagePools, 'default', { spec: { driver: 'dir' } });
  await create(networks, 'muster0', network);
  const devices = {
    root: { type: 'disk', disk: { path: '/', pool: 'default' } },
    eth0: { type: 'nic', nic: { network: 'muster0' } },
  };
  for (const namespace of namespaces) {
    mkdirSync(join(host.dataDir, 'import', namespace));
    copyFileSync(host.image, join(host.dataDir, 'import', namespace, 'busybox.tar.xz'));
    await create(profiles, 'default', { spec: { devices } }, namespace);
    await create(
      images,
      'busybox',
      { spec: { source: { file: 'busybox.tar.xz', member: 'm1' } } },
      namespace,
    );
  }
  return {
    host,
    agent,
    create,
    createInstance,
    until,
    within,
    async startInstance(namespace, instance, spec) {
      await createInstance(namespace, instance, spec);
      const { status } = await until(namespace, instance, (seen) => isTrue(seen.status, 'Ready'));
      const pid = status?.pid ?? 0;
      const address = status?.addresses?.find(({ family }) => family === 'inet')?.address ?? '';
      const hostName = instanceHostName(namespace, instance);
      const hwaddr = within({ hostName }, 'cat', '/sys/class/net/eth0/address').trim();
      return { hostName, pid, address, hwaddr };
    },
  };
}
