import { apiError, ApiError, isApiError } from '../api/api-error.ts';
import { diskEntry, snapshotEntry, type ImportStatus } from '../api/formats/export-index.ts';
import type { Image } from '../api/generated/image.ts';
import { images, snapshots } from '../api/generated/resources.ts';
import type { Snapshot } from '../api/generated/snapshot.ts';
import { importerOf } from '../api/image/image-source.ts';
import { systemClock } from '../base/clock.ts';
import { describeError } from '../base/describe-error.ts';
import { outlastElection } from '../runtime/outlast-election.ts';
import { poll, read, waitUntilReady, type Client } from './client.ts';
import { CreatedObjects } from './created-objects.ts';
import { buildSnapshot, isInstance, withImage, type ImportOrder, type Subject } from './plan-import.ts';
import { receiveArchive, receiveIso, type Received, type Upload } from './receive-archive.ts';

interface Accepted extends Received {
  readonly subject: Subject;
  readonly snapshots: readonly Snapshot[];
}

/** How long to wait for the snapshots of a just-deleted object with the same name to be removed. */
const namesakeMs = 30_000;

/**
 * Imports an instance or a volume. Until the upload is complete and accepted, a failure deletes everything and rejects.
 * From then on controllers and members do the work, and this only reports it, and cleans up.
 */
export async function importArchive(
  client: Client,
  order: ImportOrder,
  upload: Upload,
  report: (status: ImportStatus) => void,
): Promise<void> {
  const { isAtomic = false } = order;
  const receive = upload.isoBytes === undefined ? receiveArchive : receiveIso;
  const created = new CreatedObjects(client);
  const lasting = { ...client, signal: client.lasting };
  let accepted: Accepted;
  try {
    accepted = await commit(lasting, created, await receive(client, created, order, upload));
  } catch (error) {
    const problem = isApiError(error)
      ? error
      : apiError('BadRequest', `cannot import the file: ${describeError(error)}`);
    if (created.isEmpty) throw problem;
    throw new ApiError({ ...problem.status, message: await undo(created, problem) });
  }
  const about = { name: accepted.subject.metadata.name, notes: accepted.plan.notes };
  report({ phase: 'Running', ...about });
  try {
    const member = await waitForDisks(lasting, accepted, (message) =>
      report({ phase: 'Running', ...about, message }),
    );
    await releaseImages(lasting, accepted, true);
    report({ phase: 'Succeeded', ...about, member });
  } catch (error) {
    client.lasting.throwIfAborted();
    if (!isAtomic) await releaseImages(lasting, accepted, false);
    // A conflict means that the imported object was deleted.
    const advice = isApiError(error, 'Conflict')
      ? ''
      : `; the import continues once that is fixed, or delete ${about.name} to cancel it`;
    const message = isAtomic ? await undo(created, error) : `${describeError(error)}${advice}`;
    report({ phase: 'Failed', ...about, message });
  }
}

/**
 * Creates the instance or volume last, so that this one write commits the import. Without it, the snapshots are deleted as
 * abandoned.
 */
async function commit(
  client: Client,
  created: CreatedObjects,
  { plan, staged }: Received,
): Promise<Accepted> {
  const imageOf = (entry: string): string => staged.get(entry)?.metadata.name ?? '';
  const pending: Snapshot[] = [];
  for (const one of plan.snapshots) {
    const wanted = buildSnapshot(plan.subject, one, imageOf(snapshotEntry(one.name)));
    const { name } = wanted.metadata;
    await poll(client, namesakeMs, async () => (await read(client, snapshots, name)) === undefined);
    // Snapshots are listed by the second of their creation, and then by name.
    if (name < (pending.at(-1)?.metadata.name ?? '')) await systemClock.sleep(1_000, client.signal);
    pending.push(await created.create(snapshots, wanted));
  }
  const main = staged.get(diskEntry);
  const subject = await created.create(
    plan.resource,
    withImage(plan.subject, imageOf(diskEntry), main && importerOf(main)),
  );
  return { plan, staged, subject, snapshots: pending };
}

/** Returns the member that has the disks. */
async function waitForDisks(
  client: Client,
  accepted: Accepted,
  show: (message: string) => void,
): Promise<string | undefined> {
  const member = (await waitUntilReady(client, accepted.plan.resource, accepted.subject, show)).status
    ?.member;
  for (const snapshot of accepted.snapshots) {
    // A leader of an earlier release does not send a snapshot's Image to the snapshot's member.
    await patchImage(client, snapshot.spec.image ?? '', { source: { member } });
    await waitUntilReady(client, snapshots, snapshot, show);
  }
  return member;
}

/**
 * An Image that is still needed expires instead of being deleted: it stays usable, and is deleted after its last user. An
 * instance refers to its Image permanently, and needs the templates in it after a copy or a move.
 */
async function releaseImages(client: Client, { staged, subject }: Accepted, isDone: boolean): Promise<void> {
  const { clusterApi, signal } = client;
  for (const [entry, { metadata }] of staged) {
    if (!isDone || (entry === diskEntry && isInstance(subject)))
      await patchImage(client, metadata.name, { expiresAt: metadata.creationTimestamp });
    else await outlastElection(() => clusterApi.delete(images, metadata, {}, signal)).catch(() => undefined);
  }
}

/** A failure is ignored: the import works without the change, and the Image expires within a day. */
async function patchImage(
  { clusterApi, namespace, signal }: Client,
  name: string,
  spec: Partial<Image['spec']>,
): Promise<void> {
  await outlastElection(() => clusterApi.mergePatch(images, { namespace, name }, { spec }, {}, signal)).catch(
    () => undefined,
  );
}

/** Deletes the created objects, and returns the error's message together with the outcome of that cleanup. */
async function undo(created: CreatedObjects, error: unknown): Promise<string> {
  const left = await created.deleteAll();
  const outcome =
    left.length === 0
      ? 'everything that was created has been removed'
      : `not yet deleted: ${left.join(', ')}`;
  return `${describeError(error)}; ${outcome}`;
}
