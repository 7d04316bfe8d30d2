import { PassThrough, Readable } from 'node:stream';
import { finished } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import { channelProtocols } from '../api/formats/channels.ts';
import type { Instance } from '../api/generated/instance.ts';
import { clusters, profiles } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { expandWithExistingProfiles } from '../api/instance/expand-instance.ts';
import { findHostAccess } from '../api/instance/host-access.ts';
import { incomingRsyncHold, readRsyncQuery } from '../api/instance/incoming.ts';
import { shouldRun } from '../api/instance/should-run.ts';
import { clusterName } from '../api/names.ts';
import { serveChannels } from '../apiserver/channels/serve-channels.ts';
import { chooseProtocol } from '../apiserver/channels/take-connection.ts';
import type { SubresourceRequest } from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { uidOf } from '../hostagent/shared/agent-tools.ts';
import type { Host } from '../hostagent/host/host.ts';
import { instanceHostName, volumeName } from '../hostagent/shared/instance-names.ts';
import { locateSnapshot } from '../hostagent/storage/locate-snapshot.ts';
import { findVolumePool } from '../hostagent/host/find-volume-pool.ts';
import type { ClusterApi } from '../runtime/cluster-api.ts';
import { requireUpgrade } from './serve-session.ts';
import { requireVerb, serveWhileInstanceIsLocal } from './serve-sftp.ts';

export interface RsyncDeps {
  readonly host: Host;
  readonly clusterApi: ClusterApi;
  readonly clock: Clock;
}

type Exchange = (input: Readable, signal: AbortSignal) => AsyncIterable<Buffer>;

/** `files?rsync=send` and `files?rsync=receive`: rsync for the whole root disk of a stopped container, on a WebSocket. */
export async function serveRsync(asked: SubresourceRequest, deps: RsyncDeps): Promise<void> {
  const { query, verb } = asked;
  const instance = asked.object as unknown as Instance; // the Instance was validated when stored
  const { name, namespace = 'default' } = instance.metadata;
  const isReceiving = verb === 'update';
  if (verb === 'delete' || query.get('rsync') !== (isReceiving ? 'receive' : 'send'))
    throw apiError('BadRequest', 'rsync must be send or receive');
  if (instance.spec.type === 'virtual-machine') throw apiError('BadRequest', 'rsync is only for containers');
  if (isReceiving) await Promise.all([requireVerb(asked, 'get'), requireVerb(asked, 'delete')]);
  const hostName = instanceHostName(namespace, name);
  const { state = 'Stopped' } = (await deps.host.instances.observe(hostName, asked.signal)) ?? {};
  const isAtRest = (now: Instance): boolean =>
    isReceiving ? now.spec.hold === incomingRsyncHold : now.spec.hold === undefined && !shouldRun(now);
  if (state !== 'Stopped' || !isAtRest(instance))
    throw apiError(
      'Conflict',
      `instance ${name} must be stopped, ${isReceiving ? `with spec.hold set to ${incomingRsyncHold}` : 'and not on hold'}`,
    );
  const volume = volumeName(hostName, uidOf(instance));
  const exchange = await (isReceiving
    ? openReceiver(asked, deps, instance, volume)
    : openSender(asked, deps, { volume }));
  await serveWhileInstanceIsLocal(asked, deps.clock, isAtRest, (signal) =>
    serveExchange(asked, deps.clock, exchange, signal),
  );
}

/** `content?rsync=send` of a Snapshot. */
export async function serveSnapshotRsync(asked: SubresourceRequest, deps: RsyncDeps): Promise<void> {
  const place = locateSnapshot(asked.object as unknown as Snapshot); // the Snapshot was validated when stored
  if (asked.query.get('rsync') !== 'send' || place === undefined)
    throw apiError('BadRequest', 'rsync must be send, for a snapshot that has been taken');
  await serveExchange(asked, deps.clock, await openSender(asked, deps, place), asked.signal);
}

async function openSender(
  { query }: SubresourceRequest,
  { host }: RsyncDeps,
  { volume, snapshot }: { readonly volume: string; readonly snapshot?: string },
): Promise<Exchange> {
  const call = { kind: 'peer', snapshot, hardLinks: readRsyncQuery(query).hardLinks } as const;
  const { driver, pool } = await findVolumePool(host, volume);
  return (input, signal) => driver.send(pool, { volume, call, input }, signal);
}

async function openReceiver(
  { query, signal }: SubresourceRequest,
  { host, clusterApi }: RsyncDeps,
  instance: Instance,
  volume: string,
): Promise<Exchange> {
  const options = readRsyncQuery(query);
  const { driver, pool } = await findVolumePool(host, volume);
  await driver.apply(pool, { action: 'attachVolume', name: volume }, signal);
  const rootfs = (await driver.observe(pool, signal)).volumes.find(({ name }) => name === volume)?.rootfs;
  const { receiveFromPeer } = host;
  if (rootfs === undefined || receiveFromPeer === undefined)
    throw apiError('Conflict', `pool ${pool.name} has no files for instance ${instance.metadata.name}`);
  const [cluster, { items }] = await Promise.all([
    clusterApi.get(clusters, { name: clusterName }, signal),
    clusterApi.list(profiles, { namespace: instance.metadata.namespace ?? '' }, signal),
  ]);
  const { security } = expandWithExistingProfiles(instance, (name) =>
    items.find(({ metadata }) => metadata.name === name),
  );
  const isPrivileged = security.privileged === true && findHostAccess(cluster, instance.metadata).privileged;
  return (input, until) => receiveFromPeer({ ...options, rootfs, isPrivileged, input }, until);
}

/** The exchange appears to the client as a program, whose failure is the Status that ends the session. */
async function serveExchange(
  asked: SubresourceRequest,
  clock: Clock,
  exchange: Exchange,
  parent: AbortSignal,
): Promise<void> {
  const { request, query } = asked;
  const response = requireUpgrade(asked);
  const protocol = chooseProtocol(request, channelProtocols);
  const over = new AbortController();
  const signal = AbortSignal.any([parent, over.signal]);
  const stdin = new PassThrough();
  const stdout = Readable.from(exchange(stdin, signal), { objectMode: false });
  const ended = finished(stdout).then(
    () => 0,
    (error: unknown) => Promise.reject(new Error(asked.describeFailure(error).replace(/^\[\w+\] /, ''))),
  );
  ended.catch(() => undefined); // reported to the client, if there still is one
  const ignore = (): void => undefined;
  const program = { stdin, stdout, stderr: Readable.from([]), ended, resize: ignore, signal: ignore };
  try {
    await serveChannels({ request, response, query, clock }, protocol, program, signal);
  } finally {
    over.abort(new Error('the rsync session has ended'));
    stdout.destroy();
  }
}
