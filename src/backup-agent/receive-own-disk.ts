import { once } from 'node:events';
import { json } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { apiError } from '../api/api-error.ts';
import type { BackupRestore } from '../api/generated/backup-restore.ts';
import { backupRestores, backupSchedules } from '../api/generated/resources.ts';
import { musterGroup } from '../api/meta.ts';
import { controllersGroup } from '../api/names.ts';
import { resourcePath } from '../api/resource.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../apiserver/subresources/streamed-subresource.ts';
import { BackupDirectory } from '../backup/backup-directory.ts';
import type { BackupStore } from '../backup/backup-store.ts';
import { createDirectoryProbe } from '../backup/directory-probe.ts';
import {
  chooseStore,
  openBackupDestination,
  readScheduleKeys,
  type DestinationDeps,
} from '../backup/open-backup-destination.ts';
import { openWithAnyKey } from '../backup/open-backup.ts';
import { requireMemberEndpoint, type DiskStreamDeps } from '../backup/open-content.ts';
import { answerRelayedRequest, openRelayedStore } from '../backup/relayed-store.ts';
import { createDeadline } from '../base/deadline.ts';
import { describeError } from '../base/describe-error.ts';
import { raceWithAbort } from '../base/race-with-abort.ts';
import { repeat } from '../base/repeat.ts';
import type { DiskOrder, DiskRestoreStatusLine } from '../restore/sources/stream-disk.ts';
import { retryDuringElection } from '../runtime/retry-during-election.ts';
import { requireStarted } from '../subresources/forward-request.ts';
import { openOfferedDisk } from './open-offered-disk.ts';
import type { SendingDeps } from './send-own-disk.ts';

export type ReceivingDeps = Pick<DiskStreamDeps, 'findEndpoint'> & SendingDeps;

type Place = Pick<DiskOrder, 'backup' | 'schedule'>;

const reachMs = 20_000;
const progressEveryMs = 1_000;
/** Opening a locked backup reads a list of all its files, so the disks of one restore share the result. */
const reuseMs = 60_000;

/**
 * `backuprestores/disk` reads a disk from a backup into this member's pool, for as long as the request lasts.
 * `backuprestores/files` relays the backup's files to a member that cannot reach them.
 */
export function createRestoreSubresources(deps: ReceivingDeps): readonly StreamedSubresource[] {
  const { clusterApi, clock } = deps;
  const destinations: DestinationDeps = { ...deps, probeDirectory: createDirectoryProbe(clock) };
  const opened = new Map<string, Promise<BackupStore>>();

  async function getSchedule(name: string, signal: AbortSignal) {
    const schedule = await retryDuringElection(() => clusterApi.get(backupSchedules, { name }, signal));
    if (schedule === undefined) throw new Error(`there is no BackupSchedule ${name}`);
    return schedule;
  }

  /** A backup has a random name, so finding it proves that this host sees the schedule's storage. */
  async function reach({ backup, schedule }: Place, stopping: AbortSignal): Promise<BackupStore> {
    using deadline = createDeadline(clock, reachMs, 'reaching the destination', stopping);
    const { signal } = deadline;
    const opening = openBackupDestination(destinations, await getSchedule(schedule, signal), signal);
    const store = await chooseStore(await raceWithAbort(opening, signal), backup, signal);
    const label = await raceWithAbort(new BackupDirectory(store, backup).readLabel(signal), signal);
    if (label === undefined) throw new Error(`this member does not see the backup ${backup}`);
    return store;
  }

  function openStore({ object, stopping }: SubresourceRequest, place: Place): Promise<BackupStore> {
    const { metadata, status } = object as unknown as BackupRestore; // the API server has validated it
    const key = [metadata.uid, status?.attempts, place.schedule, place.backup].join(' ');
    const found = opened.get(key);
    if (found !== undefined) return found;
    const store = reach(place, stopping);
    opened.set(key, store);
    AbortSignal.timeout(reuseMs).addEventListener('abort', () => opened.delete(key));
    return store;
  }

  async function openDirectory(call: SubresourceRequest, order: DiskOrder): Promise<BackupDirectory> {
    const { backup, schedule, relay } = order;
    const { signal } = call;
    const { metadata } = call.object as unknown as BackupRestore; // the API server has validated it
    const store = await openStore(call, order).catch(async (error: unknown) => {
      if (relay === deps.memberName) throw error;
      deps.logger.info({ reason: describeError(error), relay }, 'another member relays a backup to this one');
      const path = `${resourcePath(backupRestores, metadata)}/files`;
      return openRelayedStore(await requireMemberEndpoint(deps, relay, signal), path, { backup, schedule });
    });
    if (order.isEncrypted === false) return new BackupDirectory(store, backup);
    const { key, formerKeys } = await readScheduleKeys(
      destinations,
      await getSchedule(schedule, signal),
      signal,
    );
    return (await openWithAnyKey(store, backup, [key, ...formerKeys], signal)).directory;
  }

  async function receiveDisk(call: SubresourceRequest): Promise<void> {
    const { request, response } = call;
    const { host } = requireStarted(deps);
    const order = (await json(request)) as DiskOrder; // written by a member
    response.writeHead(200, { 'content-type': 'application/x-ndjson' }).flushHeaders();
    const send = (line: DiskRestoreStatusLine): void => void response.write(`${JSON.stringify(line)}\n`);
    using stack = new DisposableStack();
    const ended = stack.adopt(new AbortController(), (one) => one.abort());
    const signal = AbortSignal.any([call.signal, ended.signal]);
    const progress = { doneBytes: 0 };
    stack.defer(
      repeat(
        clock,
        () => progressEveryMs,
        () => send(progress),
      ),
    );
    const onFailure = (error: unknown): void => ended.abort(error);
    try {
      const onProgress = (doneBytes: number): void => void (progress.doneBytes = doneBytes);
      const directory = await openDirectory(call, order);
      const opening = openOfferedDisk(directory, order, { clock, signal, onProgress, onFailure });
      stack.use(host.offeredDisks.offer(order.target, await raceWithAbort(opening, signal)));
      if (!signal.aborted) await once(signal, 'abort');
    } catch (error) {
      onFailure(error);
    }
    if (ended.signal.aborted) send({ failure: call.describeFailure(ended.signal.reason) });
    response.end();
  }

  async function relayFile(call: SubresourceRequest): Promise<void> {
    const { query, response, signal } = call;
    const place = { backup: query.get('backup') ?? '', schedule: query.get('schedule') ?? '' };
    const body = await answerRelayedRequest(await openStore(call, place), query, signal);
    await pipeline(body, response.writeHead(200, { 'content-type': 'application/octet-stream' }));
  }

  return [forMembers('disk', 'update', receiveDisk), forMembers('files', 'get', relayFile)];
}

function forMembers(
  name: string,
  verb: StreamedSubresource['verbs'][number],
  handle: StreamedSubresource['handle'],
): StreamedSubresource {
  return {
    group: musterGroup,
    plural: backupRestores.plural,
    name,
    verbs: [verb],
    async handle(call) {
      if (!call.user.groups.includes(controllersGroup))
        throw apiError('Forbidden', `backuprestores/${name} is for members only`);
      await handle(call);
    },
  };
}
