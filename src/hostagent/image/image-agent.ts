import type { Image } from '../../api/generated/image.ts';
import { images as resource } from '../../api/generated/resources.ts';
import { membersWithImage } from '../../api/image/image-source.ts';
import { mayTearDown } from '../../api/pending-deletion.ts';
import { keyOf } from '../../api/resource.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { WorkResult } from '../../runtime/work-queue.ts';
import type { AgentTools, Reconcile } from '../shared/agent-tools.ts';
import { HostError } from '../exec/host-error.ts';
import type { ImageStore, StoredImage } from './image-store.ts';
import { importImage, type ImportDeps } from './import-image.ts';
import { peerSource, type FetchContent } from './peer-source.ts';
import { planImage } from './plan.ts';
import { reportImageStatus, reportFailure } from './report-image.ts';
import { updateImage, type UpdateDeps } from './update-image.ts';

export interface ImageAgentDeps
  extends
    AgentTools,
    Pick<
      UpdateDeps,
      'hasUpload' | 'jobs' | 'keepUpload' | 'openSource' | 'takeUpload' | 'updateIntervalMs' | 'wake'
    > {
  readonly images: Informer<Image>;
  readonly store: ImageStore;
  /** Saves what instances still need of an image that is about to be removed. */
  readonly keepTemplates: (digest: string) => Promise<void>;
  readonly fetchContent: FetchContent;
}

type Deps = ImageAgentDeps & ImportDeps;

const resyncMs = 60_000;
const progressEveryMs = 10_000;

/** Imports, fetches and removes images on this member, as the API requires. */
export function createImageAgent(agentDeps: ImageAgentDeps): Reconcile {
  const deps: Deps = {
    ...agentDeps,
    arrivals: { begun: 0, running: 0 },
    failures: new Map(),
    rejections: new Map(),
  };
  const { images, jobs, memberName, store } = deps;
  return async (key, signal) => {
    const stored = images.get(key);
    if (stored === undefined) {
      await jobs.cancel(key);
      deps.failures.delete(key);
      deps.rejections.delete(key);
      await removeUnwanted(deps, signal);
      return undefined;
    }
    const { digest } = stored.status ?? {};
    const local = digest === undefined ? undefined : await store.find(digest);
    const isReleased =
      deps.isInWitnessMode?.() === true && stored.status?.wantedMembers?.includes(memberName) !== true;
    const plan = planImage(stored, memberName, local !== undefined, mayTearDown(stored) || isReleased);
    // With the plan `keep`, the import job has just stored the image and is about to end. Do not cancel it, because a client
    // may be waiting for its result.
    if (plan !== 'import' && plan !== 'keep') await jobs.cancel(key);
    switch (plan) {
      case 'nothing':
        if (isReleased && local !== undefined) await removeUnwanted(deps, signal);
        return undefined;
      case 'import':
        return importImage(deps, stored, signal);
      case 'fetch':
        return fetchFromPeer(deps, stored, signal);
      case 'keep': {
        // The content arrived by another route, so a pending upload is acknowledged without being read.
        deps.takeUpload(key)?.settle?.();
        const told = await reportImageStatus(
          deps,
          stored,
          { name: memberName, state: 'Ready' },
          local,
          signal,
        );
        await removeUnwanted(deps, signal);
        return { recheckMs: (await updateImage(deps, told, signal)) ? progressEveryMs : resyncMs };
      }
      case 'remove':
        await reportImageStatus(deps, stored, undefined, undefined, signal);
        await removeUnwanted(deps, signal);
        return undefined;
    }
  };
}

/** Tries the members that have the image in random order, to spread the load. */
async function fetchFromPeer(deps: ImageAgentDeps, stored: Image, signal: AbortSignal): Promise<WorkResult> {
  const { events, logger, memberName, random, store } = deps;
  const { digest = '' } = stored.status ?? {}; // A fetch is planned only if there is a digest.
  const holders = membersWithImage(stored)
    .filter((name) => name !== memberName)
    .map((name) => ({ name, rank: random() }))
    .toSorted((a, b) => a.rank - b.rank);
  const failures: string[] = [];
  // A retry does not report `Fetching`: that would hide the last error, and the write would trigger the next retry at once.
  const hasFailed = stored.status?.members?.find(({ name }) => name === memberName)?.state === 'Failed';
  let current = stored;
  for (const { name: member } of holders) {
    const fetching = { name: memberName, state: 'Fetching', message: `from ${member}` } as const;
    if (!hasFailed) current = await reportImageStatus(deps, current, fetching, undefined, signal);
    let image: StoredImage;
    try {
      image = await store.fetch(peerSource(deps, stored, member), digest, signal);
    } catch (error) {
      signal.throwIfAborted();
      const reason = describeError(error);
      logger.warn({ image: keyOf(stored), from: member, reason }, 'fetching an image failed');
      failures.push(`${member}: ${reason}`);
      continue;
    }
    events.record(stored, 'Normal', 'Fetched', `fetched from ${member}, ${image.sizeBytes} bytes`);
    // A write conflict here is not a failed fetch: the image is stored, and the next reconcile reports it.
    await reportImageStatus(deps, current, { name: memberName, state: 'Ready' }, image, signal);
    return { recheckMs: resyncMs };
  }
  const reason = failures.length === 0 ? 'no other member has it' : failures.join('; ');
  const error = new HostError('NotFound', `fetching image ${keyOf(stored)}: ${reason}`);
  await reportFailure(deps, current, error, signal);
  throw error;
}

/** Removes content that no Image needs on this member. The cache may lag, so the API is queried first. */
async function removeUnwanted(deps: Deps, signal: AbortSignal): Promise<void> {
  const { arrivals, clusterApi, images, logger, store } = deps;
  const { begun } = arrivals;
  if (arrivals.running > 0) return;
  const kept = digestsOf(deps, images.list());
  const doomed = (await store.list()).filter((digest) => !kept.has(digest));
  if (doomed.length === 0) return;
  const { items } = await clusterApi.list(resource, {}, signal);
  const wanted = digestsOf(deps, items);
  for (const digest of doomed.filter((one) => !wanted.has(one))) {
    await deps.keepTemplates(digest);
    // Stop if an import began meanwhile: it may rely on this content being here. The next reconcile decides again.
    if (arrivals.begun !== begun) return;
    logger.info({ digest }, 'deleting an unused image');
    await store.remove(digest);
  }
}

function digestsOf(
  { isInWitnessMode, memberName }: ImageAgentDeps,
  images: readonly Image[],
): ReadonlySet<string> {
  const keepsUnlisted = isInWitnessMode?.() !== true;
  const kept = images.filter(
    (image) =>
      (keepsUnlisted && image.metadata.deletionTimestamp === undefined) || isListed(image, memberName),
  );
  return new Set(kept.flatMap(({ status }) => (status?.digest === undefined ? [] : [status.digest])));
}

function isListed({ status }: Image, memberName: string): boolean {
  return status?.members?.some(({ name }) => name === memberName) ?? false;
}
