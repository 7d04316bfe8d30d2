import { Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { stripVTControlCharacters } from 'node:util';
import { isApiError } from '../../../api/api-error.ts';
import { namespaces } from '../../../api/builtin.ts';
import { findCondition } from '../../../api/conditions.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import { instances, storageVolumes } from '../../../api/generated/resources.ts';
import { classifyProgress } from '../../../api/instance/instance-progress.ts';
import type { KubernetesObject } from '../../../api/meta.ts';
import { resourcePath, type Resource } from '../../../api/resource.ts';
import { raceWithAbort } from '../../../base/race-with-abort.ts';
import { sanitizeAndTruncateLine } from '../../../base/sanitize-line.ts';
import type { ListOptions } from '../../../runtime/cluster-api.ts';
import { execInInstance } from '../../../runtime/exec-in-instance.ts';
import { sendStreamingRequest } from '../../../runtime/send-streaming-request.ts';
import { watchListUntil } from '../../../runtime/watch-until.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';
import type { HostRecord } from '../host-record.ts';
import { HostRequestRefusedError, type HostProvider, type HostState } from '../host-provider.ts';
import { buildHostVmObjects, claimLabel, type HostVmSpec } from './build-host-vm-objects.ts';

const removalMs = 300_000;

const logFile = '/var/log/cloud-init-output.log';
const maxLines = 25;
const maxChars = 16_384;
const readMs = 30_000;

/** A source of VMs in the connection's namespace. Without `shape`, it can only observe and remove them. */
export async function createVmHostProvider(
  connection: ClusterConnection,
  shape?: HostVmSpec,
): Promise<HostProvider> {
  const { clusterApi, endpoint, namespace, signal } = connection;
  const placeId = (await clusterApi.get(namespaces, { name: namespace }, signal))?.metadata.uid;
  if (placeId === undefined) throw new UsageError(`${endpoint.server} has no namespace "${namespace}"`);
  const find = async (host: HostRecord) => (await listClaimed(connection, instances, host))[0];
  return {
    where: { source: 'vm', placeId, place: `namespace ${namespace} at ${endpoint.server}`, namespace },
    observe: async (host) => evaluateMachine(await find(host)),
    async start(host, userData) {
      if (shape === undefined) throw new Error('no VM settings were given');
      const { volumes, instance } = buildHostVmObjects(host, shape, userData);
      for (const volume of volumes) await ensure(connection, storageVolumes, volume);
      await ensure(connection, instances, instance);
    },
    async explain(host) {
      const instance = await find(host);
      return instance?.status?.state === 'Running' ? readBootLog(connection, instance.metadata.name) : [];
    },
    async remove(host) {
      await removeClaimed(connection, instances, host);
      await removeClaimed(connection, storageVolumes, host);
    },
  };
}

function evaluateMachine(instance: Instance | undefined): HostState {
  if (instance === undefined) return { kind: 'unstarted', message: 'the VM does not exist' };
  const { status, metadata } = instance;
  const addresses = (status?.addresses ?? [])
    .filter((one) => one.interface === 'eth0')
    .map(({ address }) => address);
  const known = { addresses, ...(status?.member !== undefined && { failureDomain: status.member }) };
  if (metadata.deletionTimestamp !== undefined) return { kind: 'started', message: 'it is being deleted' };
  if (findCondition(status, 'Ready')?.reason === 'CloudInitFailed')
    return { ...known, kind: 'failed', message: 'cloud-init has failed' };
  const progress = classifyProgress(instance);
  if (progress.kind === 'done')
    return { ...known, kind: 'started', message: `the VM is ${status?.state ?? 'there'}` };
  return {
    ...known,
    kind: progress.isStalled ? 'failed' : 'started',
    message: sanitizeAndTruncateLine(progress.message, 300),
  };
}

async function ensure<T extends KubernetesObject>(
  { clusterApi, signal }: ClusterConnection,
  resource: Resource<T>,
  object: T,
): Promise<void> {
  const { name, labels } = object.metadata;
  const found = await clusterApi.get(resource, object.metadata, signal);
  if (found?.metadata.labels?.[claimLabel] === labels?.[claimLabel]) return;
  if (found !== undefined)
    throw new HostRequestRefusedError(
      `${resource.kind} ${name} already exists; choose another name, or another --namespace`,
    );
  try {
    await clusterApi.create(resource, object, signal);
  } catch (error) {
    const isNo = (['BadRequest', 'Forbidden', 'Invalid'] as const).some((reason) =>
      isApiError(error, reason),
    );
    throw isNo ? new HostRequestRefusedError(`creating ${resource.kind} ${name}`, { cause: error }) : error;
  }
}

function claimedScope({ namespace }: ClusterConnection, { claim }: HostRecord): ListOptions {
  return { namespace, labelSelector: `${claimLabel}=${claim}` };
}

/** Matches the name too, because a user's copy of the object may have the label. */
function isClaimed({ metadata }: KubernetesObject, { name, claim }: HostRecord): boolean {
  return (
    metadata.labels?.[claimLabel] === claim &&
    [metadata.name, metadata.name.replace(/-disk\d+$/, '')].includes(name)
  );
}

async function listClaimed<T extends KubernetesObject>(
  connection: ClusterConnection,
  resource: Resource<T>,
  host: HostRecord,
): Promise<readonly T[]> {
  const { items } = await connection.clusterApi.list(
    resource,
    claimedScope(connection, host),
    connection.signal,
  );
  return items.filter((one) => isClaimed(one, host));
}

async function removeClaimed<T extends KubernetesObject>(
  connection: ClusterConnection,
  resource: Resource<T>,
  host: HostRecord,
): Promise<void> {
  const { clusterApi, signal } = connection;
  for (const { metadata } of await listClaimed(connection, resource, host))
    await clusterApi.delete(resource, metadata, { uid: metadata.uid ?? '' }, signal);
  const endMs = performance.now() + removalMs;
  await watchListUntil(connection, resource, claimedScope(connection, host), (items) => {
    const left = items.find((one) => isClaimed(one, host));
    if (left === undefined) return true;
    if (performance.now() > endMs)
      throw new Error(
        `${resource.kind} ${left.metadata.name} was not deleted after ${removalMs / 1_000} s; "kubectl describe" shows why`,
      );
    return undefined;
  });
}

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
  const isRead = await execInInstance(endpoint, `${path}/exec?${command.join('&')}&stdout=true&stderr=true`, {
    stdout: sink,
    stderr: sink,
  })
    .then((program) =>
      raceWithAbort(program.ended, AbortSignal.timeout(readMs)).finally(() => program.close()),
    )
    .then(
      (code) => code === 0,
      () => false,
    );
  if (!isRead) {
    text = '';
    const asked = { method: 'GET', path: `${path}/log?tailLines=${maxLines}` } as const;
    await pipeline(await sendStreamingRequest(endpoint, asked, AbortSignal.timeout(readMs)), sink);
  }
  const lines = stripVTControlCharacters(text).trimEnd().split('\n').slice(-maxLines);
  return [
    `the end of ${isRead ? logFile : 'its console'}:`,
    ...lines.map((line) => sanitizeAndTruncateLine(line, 200)),
  ];
}
