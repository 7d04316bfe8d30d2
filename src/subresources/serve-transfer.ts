import { once } from 'node:events';
import { apiError } from '../api/api-error.ts';
import type { Instance } from '../api/generated/instance.ts';
import { instances, snapshots, storageVolumes } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import type { StorageVolume } from '../api/generated/storage-volume.ts';
import { linkOfUser } from '../api/link/link.ts';
import { findLiveTransferReport, findLiveTransferRequest } from '../api/link/live-transfer.ts';
import { musterGroup } from '../api/meta.ts';
import { membersGroup } from '../api/names.ts';
import { readLiveLimits, type LiveLimits } from '../api/placement/live-move.ts';
import { findUnchangedSharedPool } from '../api/placement/move.ts';
import type {
  StreamedSubresource,
  SubresourceRequest,
} from '../apiserver/subresources/streamed-subresource.ts';
import type { Clock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import { repeat } from '../base/repeat.ts';
import { uidOf } from '../hostagent/shared/agent-tools.ts';
import type { Host } from '../hostagent/host/host.ts';
import type { LiveMigrationTarget } from '../hostagent/instance/driver.ts';
import { instanceHostName, volumeName } from '../hostagent/shared/instance-names.ts';
import { locateSnapshot } from '../hostagent/storage/locate-snapshot.ts';
import type { SendVolumeRequest } from '../hostagent/storage/driver.ts';
import { findVolumePool } from '../hostagent/host/find-volume-pool.ts';
import { isHostError } from '../hostagent/exec/host-error.ts';
import {
  completeOutcome,
  outcomeTrailer,
  refusedOutcome,
  transferIdleTimeoutMs,
} from '../hostagent/instance/disk/remote-source.ts';
import {
  toSnapshotCall,
  parseCall,
  type TransferCall,
} from '../hostagent/storage/transfer/volume-transfer.ts';
import { volumeIdOf } from '../hostagent/shared/volume-id.ts';
import { forwardRequest, type ForwardingContext } from './forward-request.ts';

export interface TransferDeps {
  readonly memberName: string;
  /** Returns undefined until the host agent has started. */
  readonly findHost: () => Host | undefined;
  readonly findSurroundings: () => ForwardingContext | undefined;
  /** Whether the ClusterLink has `spec.liveMoves` now. */
  readonly allowsLiveMoves: (link: string, signal: AbortSignal) => Promise<boolean>;
  readonly clock: Clock;
}

type Admit = (asked: SubresourceRequest, call: TransferCall) => SendVolumeRequest;

/**
 * `transfer`: members fetch disks from this member, and linked clusters fetch the snapshots and VMs offered to them. Users
 * cannot call it, whatever their roles; they use `content`.
 */
export function createTransferSubresources(deps: TransferDeps): readonly StreamedSubresource[] {
  const subresource = (plural: string, admit: Admit): StreamedSubresource => ({
    group: musterGroup,
    plural,
    name: 'transfer',
    verbs: ['update'],
    handle: (asked) => serve(deps, asked, admit),
  });
  return [
    subresource(instances.plural, admitMove),
    subresource(snapshots.plural, admitCopy),
    subresource(storageVolumes.plural, admitCarried),
  ];
}

const admitMove: Admit = ({ object, user }, call) => {
  const instance = object as unknown as Instance; // the Instance was validated when stored
  const { name, namespace = 'default' } = instance.metadata;
  // The target of a cancelled move may still send `end`.
  if (call.kind !== 'end' && user.name !== `system:member:${instance.status?.move?.to ?? ''}`) {
    throw apiError('Forbidden', `instance ${name} is not moving to ${user.name}`);
  }
  return { volume: volumeName(instanceHostName(namespace, name), uidOf(instance)), call };
};

const admitCarried: Admit = ({ object, user }, call) => {
  const volume = object as unknown as StorageVolume; // the StorageVolume was validated when stored
  if (call.kind !== 'end' && user.name !== `system:member:${volume.status?.move?.to ?? ''}`)
    throw apiError('Forbidden', `volume ${volume.metadata.name} is not moving to ${user.name}`);
  return { volume: volumeIdOf(volume), call };
};

/** Redirects the call from the volume to the snapshot, so that only the snapshot's files are sent. */
const admitCopy: Admit = ({ object }, call) => {
  const snapshot = object as unknown as Snapshot; // the Snapshot was validated when stored
  const place = locateSnapshot(snapshot);
  if (place === undefined)
    throw apiError('Conflict', `snapshot ${snapshot.metadata.name} has not been taken yet`);
  return { volume: place.volume, call: toSnapshotCall(call, place.snapshot) };
};

async function serve(
  { memberName, findHost, findSurroundings, allowsLiveMoves, clock }: TransferDeps,
  asked: SubresourceRequest,
  admit: Admit,
): Promise<void> {
  const { object, query, request, user, signal } = asked;
  const { metadata, status } = object as unknown as Instance | Snapshot | StorageVolume; // the object was validated when stored
  if (!user.groups.includes(membersGroup)) {
    requireLinkedFetch(asked, admit);
    // A linked cluster may reach any member, so forward its request.
    const member = status?.member ?? memberName;
    const surroundings = findSurroundings();
    if (member !== memberName && surroundings !== undefined)
      return forwardRequest(asked, member, {
        ...surroundings,
        memberName,
        clock,
        what: 'original',
      });
  }
  if (metadata.uid !== query.get('uid') || status?.member !== memberName)
    throw apiError('NotFound', `member ${memberName} does not have this ${metadata.name}`);
  const sending = query.has('machine') ? undefined : admit(asked, readCall(query));
  const host = findHost();
  if (host === undefined)
    throw apiError('ServiceUnavailable', `member ${memberName} has just started`, { retryAfterSeconds: 1 });
  if (sending === undefined) return sendMachine(asked, host, allowsLiveMoves);
  await answer(asked, async function* () {
    using stack = new DisposableStack();
    // A survey lists every file before it answers, and its JSON may begin with spaces.
    if (sending.call.kind === 'survey')
      stack.defer(
        repeat(
          clock,
          () => transferIdleTimeoutMs / 2,
          () => asked.response.write(' '),
        ),
      );
    const { driver, pool } = await findVolumePool(host, sending.volume);
    yield* driver.send(pool, { ...sending, input: request }, signal);
  });
}

/** Allows a linked cluster only calls that read this one snapshot. It may not list others, or keep or drop anything. */
function requireLinkedFetch({ query, user }: SubresourceRequest, admit: Admit): void {
  const isMachine = admit === admitMove && query.has('machine');
  if (linkOfUser(user.name) === undefined || (admit !== admitCopy && !isMachine))
    throw apiError(
      'Forbidden',
      'only members may transfer disks; use "muster export" to write one to a file',
    );
  if (isMachine) return; // the member that runs the VM checks these calls
  const call = query.has('machine') ? undefined : readCall(query);
  if (
    call === undefined ||
    !['archive', 'blocks', 'files', 'fingerprints', 'size', 'state', 'subvolumes', 'survey'].includes(
      call.kind,
    )
  )
    throw apiError('Forbidden', 'a linked cluster may fetch only the files of a snapshot');
  if ('rights' in call && call.rights === 'hostRoot')
    throw apiError(
      'Forbidden',
      'files that only a privileged container can create are not sent to a linked cluster',
    );
}

async function sendMachine(
  asked: SubresourceRequest,
  { instances: { memory } }: Host,
  allowsLiveMoves: TransferDeps['allowsLiveMoves'],
): Promise<void> {
  const { object, request, signal, user } = asked;
  const instance = object as unknown as Instance; // a Snapshot has no move in its status, and is refused below
  const { name, namespace = 'default' } = instance.metadata;
  const link = linkOfUser(user.name);
  const terms = link === undefined ? findMove(instance, asked) : findOffer(instance, link);
  if (memory === undefined || terms === undefined)
    throw apiError('Forbidden', `instance ${name} is not moving live to ${user.name}`);
  // An offer lasts as long as the other cluster wants, so check that the link still allows live moves.
  if (link !== undefined && !(await allowsLiveMoves(link, signal)))
    throw apiError('Forbidden', `a live move requires spec.liveMoves in the ClusterLink ${link}`);
  await answer(asked, () =>
    memory.send(instanceHostName(namespace, name), { ...terms, answers: request }, signal),
  );
}

type Terms = Omit<LiveMigrationTarget, 'answers'>;

function findMove(instance: Instance, { query, user }: SubresourceRequest): Terms | undefined {
  const { live, phase, to = '' } = instance.status?.move ?? {};
  const isMeant = live === true && phase === 'Finishing' && user.name === `system:member:${to}`;
  return isMeant
    ? { limits: parseLimits(query), isDiskShared: findUnchangedSharedPool(instance) !== undefined }
    : undefined;
}

/** The limits come from this cluster's own report, so that the other cluster cannot choose how long the VM is paused. */
function findOffer(instance: Instance, link: string): Terms | undefined {
  const { step, cluster } = findLiveTransferRequest(instance) ?? {};
  const report = findLiveTransferReport(instance, instance.spec.hold);
  const isMeant = step === 'Send' && cluster === link && report?.state === 'Offered';
  return isMeant ? { limits: readLiveLimits(report), run: report.run } : undefined;
}

function parseLimits(query: URLSearchParams): LiveLimits {
  const read = (key: keyof LiveLimits): number =>
    Number(query.get(key)) > 0 ? Number(query.get(key)) : readLiveLimits()[key];
  return { bytesPerSecond: read('bytesPerSecond'), pauseMs: read('pauseMs') };
}

function readCall(query: URLSearchParams): TransferCall {
  try {
    return parseCall(query.get('call') ?? '');
  } catch (error) {
    throw apiError('BadRequest', describeError(error));
  }
}

/** Streams the response. Success is known only after the last byte, so an HTTP trailer reports it. */
async function answer(
  { describeFailure, request, response, signal }: SubresourceRequest,
  read: () => AsyncIterable<Buffer>,
): Promise<void> {
  response.setTimeout(transferIdleTimeoutMs, () => response.destroy());
  response.writeHead(200, { 'content-type': 'application/octet-stream', trailer: outcomeTrailer });
  let outcome = completeOutcome;
  try {
    for await (const chunk of read()) {
      if (!response.write(chunk)) await once(response, 'drain', { signal });
    }
  } catch (error) {
    outcome =
      (isHostError(error, 'NotSupported') ? refusedOutcome : '') +
      encodeURIComponent(describeFailure(error).toWellFormed());
  }
  request.unpipe().resume();
  response.addTrailers({ [outcomeTrailer]: outcome });
  response.end();
}
