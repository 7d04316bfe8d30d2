// What the cases of several subjects do and observe.
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import type { IncomingHttpHeaders, IncomingMessage, OutgoingHttpHeaders } from 'node:http';
import { request } from 'node:https';
import path from 'node:path';
import { text } from 'node:stream/consumers';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { secrets } from '../../../src/api/builtin.ts';
import { findCondition, isTrue, type ObjectWithConditions } from '../../../src/api/conditions.ts';
import { encodeSecretText } from '../../../src/api/formats/secret-text.ts';
import type { Instance, InstanceSpec } from '../../../src/api/generated/instance.ts';
import { clusters, instances } from '../../../src/api/generated/resources.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { clusterName, systemNamespace } from '../../../src/api/names.ts';
import type { ObjectName, Resource } from '../../../src/api/resource.ts';
import { readKubeconfig } from '../../../src/membership/client/read-kubeconfig.ts';
import { createClusterApi } from '../../../src/runtime/create-cluster-api.ts';
import type { TestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import type { World } from './field-case.ts';

// mocha's limit for each test ends what hangs.
export const { signal } = new AbortController();

export function openWorld(cluster: TestCluster, cleanUp: AsyncDisposableStack): World {
  const admin = readKubeconfig(path.join(cluster.directory, 'kubeconfig'));
  const endpoint = { ...admin, server: `https://${cluster.lab.member(1).address}` };
  const api = createClusterApi(endpoint);
  cleanUp.defer(() => api.close());
  return { cluster, api, endpoint, cleanUp };
}

export const inDefault = (name: string): ObjectName => ({ name, namespace: 'default' });
export const drawName = (): string => `x${randomBytes(4).toString('hex')}`;

/** The address at which members reach the servers of the test. */
export const serverAddressOf = ({ cluster }: World): string => `${describeNetwork(cluster.lab.spec)}.1`;

export async function applyAsGit<T extends KubernetesObject>(
  { api }: World,
  resource: Resource<T>,
  metadata: ObjectName,
  spec: unknown,
): Promise<void> {
  const object = { apiVersion: resource.apiVersion, kind: resource.kind, metadata, spec } as unknown as T; // the server validates it
  await api.apply(resource, object, { fieldManager: 'git', isForced: true }, signal);
}

/** Applies the Cluster's spec for the length of the subject. */
export async function setCluster(world: World, spec: object = {}): Promise<void> {
  await applyAsGit(world, clusters, { name: clusterName }, spec);
  world.cleanUp.defer(() => applyAsGit(world, clusters, { name: clusterName }, {}));
}

/** Creates an object that is deleted with `owner`, by default after the subject. */
export async function create<T extends KubernetesObject>(
  world: World,
  resource: Resource<T>,
  metadata: T['metadata'],
  content: object,
  owner = world.cleanUp,
): Promise<T> {
  const { apiVersion, kind } = resource;
  const created = await world.api.create(resource, { apiVersion, kind, metadata, ...content } as T, signal); // the server validates it
  owner.defer(() => remove(world, resource, metadata));
  return created;
}

export async function remove<T extends KubernetesObject>(
  { api }: World,
  resource: Resource<T>,
  name: ObjectName,
): Promise<void> {
  await api.delete(resource, name, {}, signal);
  await eventually(`deletion of ${name.name}`, 60_000, async () =>
    assert.equal(await api.get(resource, name, signal), undefined),
  );
}

export async function createSecret(
  world: World,
  name: string,
  entries: Readonly<Record<string, string>>,
): Promise<void> {
  const data = Object.fromEntries(
    Object.entries(entries).map(([key, value]) => [key, encodeSecretText(value)]),
  );
  await create(world, secrets, { name, namespace: systemNamespace }, { data });
}

/** Returns a condition as `reason: message`. */
export function describeCondition({ status }: ObjectWithConditions, type: string): string {
  const said = findCondition(status, type);
  return said === undefined ? 'absent' : `${said.reason}: ${said.message}`;
}

/** Starts a container on a member, without tying it to that member. */
export async function launchOn(
  world: World,
  name: string,
  member: string,
  spec: InstanceSpec = {},
): Promise<void> {
  const own = { image: 'busybox', ...spec, placement: { ...spec.placement, member } };
  await create(world, instances, { ...inDefault(name), labels: { app: name } }, { spec: own });
  await moveTo(world, name, member);
}

export async function moveTo({ api, cluster }: World, name: string, member: string): Promise<void> {
  const pin = (to: string | null) =>
    api.mergePatch(instances, inDefault(name), { spec: { placement: { member: to } } }, {}, signal);
  await pin(member);
  await eventually(`${name} on ${member}`, 60_000, async () => {
    const { status } = await cluster.get(instances, name);
    const isThere = status?.member === member && status.move === undefined && isTrue(status, 'Ready');
    assert(isThere, JSON.stringify(status));
  });
  await pin(null);
}

/** Creates a stopped instance, and returns it as placement has left it. */
export async function tryPlacing(world: World, spec: InstanceSpec = {}): Promise<Instance> {
  await using probe = new AsyncDisposableStack();
  const name = drawName();
  await create(
    world,
    instances,
    inDefault(name),
    { spec: { image: 'busybox', running: false, ...spec } },
    probe,
  );
  return await eventually('placement', 20_000, async () => {
    const instance = await world.cluster.get(instances, name);
    assert(findCondition(instance.status, 'Placed') !== undefined, JSON.stringify(instance.status));
    return instance;
  });
}

export async function runOn({ cluster }: World, member: number, line: string): Promise<string> {
  const { code, stdout, stderr } = await cluster.onHost(cluster.lab.member(member), line.split(' '));
  assert.equal(code, 0, `${line}: ${stderr}`);
  return stdout;
}

/** Returns those of the ports on which the member's host listens. */
export async function listOpenPorts(
  world: World,
  member: number,
  ports: readonly number[],
): Promise<number[]> {
  const sockets = await runOn(world, member, 'ss -Hlntu');
  return ports.filter((port) => sockets.includes(`:${port} `));
}

interface Question {
  readonly method?: string;
  readonly body?: object;
  /** With headers, the administrator's certificate is not sent. */
  readonly headers?: OutgoingHttpHeaders;
  readonly server?: string;
}

interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

export async function ask({ endpoint }: World, target: string, question: Question = {}): Promise<Answer> {
  const { method = 'GET', body, headers, server = endpoint.server } = question;
  const asked = request(server + target, {
    method,
    agent: false,
    ca: endpoint.caPem,
    signal: AbortSignal.timeout(10_000),
    headers: { 'content-type': 'application/json', ...headers },
    ...(headers === undefined && { cert: endpoint.certPem, key: endpoint.keyPem }),
  });
  asked.end(body && JSON.stringify(body));
  const [response] = (await once(asked, 'response')) as [IncomingMessage]; // as Node documents the event
  return { status: response.statusCode ?? 0, headers: response.headers, body: await text(response) };
}
