import { isDeepStrictEqual } from 'node:util';
import type { ConditionText } from '../../api/conditions.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Image } from '../../api/generated/image.ts';
import { images as resource } from '../../api/generated/resources.ts';
import { formatImageSource } from '../../api/image/image-source.ts';
import { keyOf } from '../../api/resource.ts';
import { createDeadline } from '../../base/deadline.ts';
import { describeError } from '../../base/describe-error.ts';
import { retryOnConflict } from '../../runtime/retry-on-conflict.ts';
import { commitDraft, setAgentCondition } from '../shared/agent-tools.ts';
import type { ReportProgress } from '../shared/jobs.ts';
import { readImageQuota } from './image-quota.ts';
import type { StoredImage } from './image-store.ts';
import {
  addImage,
  blockImageRemoval,
  longestImportMs,
  type ImportDeps,
  withDeadlineRenewal,
} from './import-image.ts';
import { isUpdateDue } from './plan.ts';
import { PermanentFailure } from './rejected-sources.ts';
import { buildImageContentStatus } from './report-image.ts';

export interface UpdateDeps extends ImportDeps {
  /** 0 disables automatic updates. */
  readonly updateIntervalMs: () => number;
}

/**
 * Checks for a newer version if due, and returns true while that runs. The old version is used until the new one
 * is verified.
 */
export async function updateImage(deps: UpdateDeps, stored: Image, signal: AbortSignal): Promise<boolean> {
  const { clock, clusterApi, jobs, memberName, updateIntervalMs, wake } = deps;
  const isDue = (image: Image): boolean => isUpdateDue(image, memberName, clock.now(), updateIntervalMs());
  if (!isDue(stored)) return false;
  const key = keyOf(stored);
  const request = { on: key, doing: `updating from ${formatImageSource(stored)}`, wake: () => wake(key) };
  const message = jobs.find(request);
  if (message !== undefined) {
    const draft = structuredClone(stored);
    setAgentCondition(
      draft,
      (draft.status ??= {}),
      'UpToDate',
      { status: 'Unknown', reason: 'Updating', message },
      clock.now(),
    );
    await commitDraft(deps, resource, stored, draft, signal);
    return true;
  }
  // The result of the last check may not be in the cache yet.
  const current = await clusterApi.get(resource, stored.metadata, signal);
  if (current === undefined || !isDue(current)) return false;
  jobs.ensure(request, (notify, until) => bringNewest(deps, current, notify, until));
  return true;
}

async function bringNewest(
  deps: UpdateDeps,
  stored: Image,
  notify: ReportProgress,
  signal: AbortSignal,
): Promise<void> {
  const { arrivals, clock, events, openSource } = deps;
  using deadline = createDeadline(
    clock,
    longestImportMs,
    `updating from ${formatImageSource(stored)}`,
    signal,
  );
  using arrival = blockImageRemoval(arrivals);
  let newer: StoredImage | undefined;
  let conditionText: ConditionText;
  let updateRejected: boolean | undefined;
  try {
    const checkSize = withDeadlineRenewal(
      deadline,
      await readImageQuota(deps.clusterApi, stored, deadline.signal),
    );
    const source = await openSource(stored, undefined, notify, deadline.signal);
    if (source.digest !== stored.status?.digest)
      newer = await addImage(deps, stored, { ...arrival.watch(source), checkSize }, deadline.signal);
    conditionText = {
      status: 'True',
      reason: newer === undefined ? 'Newest' : 'Updated',
      message: `it is ${source.description}`,
    };
  } catch (error) {
    signal.throwIfAborted();
    conditionText = { status: 'False', reason: 'UpdateFailed', message: describeError(error) };
    updateRejected = error instanceof PermanentFailure;
  }
  if (
    (await report(deps, stored, { conditionText, newer, updateRejected }, signal)) &&
    conditionText.reason !== 'Newest'
  ) {
    events.record(
      stored,
      conditionText.status === 'True' ? 'Normal' : 'Warning',
      conditionText.reason,
      conditionText.message,
    );
  }
}

interface UpdateResult {
  readonly conditionText: ConditionText;
  readonly newer: StoredImage | undefined;
  readonly updateRejected: boolean | undefined;
}

/** Reports the result of an update. Returns false if the Image was deleted or replaced, or its spec has changed. */
async function report(
  deps: UpdateDeps,
  { metadata, spec }: Image,
  { conditionText, newer, updateRejected }: UpdateResult,
  signal: AbortSignal,
): Promise<boolean> {
  const { clock, clusterApi, memberName } = deps;
  return retryOnConflict(async () => {
    const current = await clusterApi.get(resource, metadata, signal);
    if (
      current === undefined ||
      !isDeepStrictEqual([current.metadata.uid, current.spec], [metadata.uid, spec])
    )
      return false;
    const draft = structuredClone(current);
    draft.status = {
      ...draft.status,
      checkedAt: formatTimestamp(clock.now()),
      refreshed: spec.refresh,
      updateRejected,
      // The other members have the old version. They fetch the new one from here, and then add their entries again.
      ...(newer && { ...buildImageContentStatus(newer), members: [{ name: memberName, state: 'Ready' }] }),
    };
    setAgentCondition(draft, draft.status, 'UpToDate', conditionText, clock.now());
    await commitDraft(deps, resource, current, draft, signal);
    return true;
  });
}
