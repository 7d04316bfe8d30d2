import type { Image, ImageStatus, ImageStatusMember } from '../../api/generated/image.ts';
import { images as resource } from '../../api/generated/resources.ts';
import { importingMemberOf } from '../../api/image/image-source.ts';
import { withMemberStatusEntries } from '../../api/member-report.ts';
import { describeError } from '../../base/describe-error.ts';
import { commitDraft, setAgentCondition, type AgentTools } from '../shared/agent-tools.ts';
import { reportMemberStatusEntry } from '../shared/report-member-status-entry.ts';
import type { StoredImage } from './image-store.ts';
import { isSameMessage } from '../../api/shown-text.ts';

/** Writes the failure to the status, and records an Event if the message has changed. */
export async function reportFailure(
  deps: AgentTools,
  stored: Image,
  error: unknown,
  signal: AbortSignal,
  importReason?: string,
): Promise<void> {
  const message = describeError(error);
  const told = stored.status?.members?.find(({ name }) => name === deps.memberName);
  if (!isSameMessage(told?.message, message))
    deps.events.record(stored, 'Warning', importReason ?? 'FetchFailed', message);
  const imported =
    importReason === undefined ? undefined : ({ status: 'False', reason: importReason, message } as const);
  await reportImageStatus(
    deps,
    stored,
    { name: deps.memberName, state: 'Failed', message },
    undefined,
    signal,
    imported,
  );
}

/** Writes this member's entry in the Image's status, and also the image's details if the status has no digest yet. */
export async function reportImageStatus(
  deps: AgentTools,
  stored: Image,
  part: ImageStatusMember | undefined,
  image: StoredImage | undefined,
  signal: AbortSignal,
  imported?: Parameters<typeof setAgentCondition>[3],
): Promise<Image> {
  const isFirst = image !== undefined && stored.status?.digest === undefined;
  // The importer writes other fields too, and needs the new resourceVersion for that.
  if (importingMemberOf(stored) !== deps.memberName && !isFirst && imported === undefined)
    return reportMemberStatusEntry(deps, resource, stored, part, signal);
  const draft = withMemberStatusEntries(structuredClone(stored), new Map([[deps.memberName, part]]));
  const status = (draft.status ??= {});
  if (isFirst) Object.assign(status, buildImageContentStatus(image));
  if (imported !== undefined) setAgentCondition(draft, status, 'Imported', imported, deps.clock.now());
  return commitDraft(deps, resource, stored, draft, signal);
}

/** Sets every field, even to undefined, so that no value of an earlier version remains. */
export function buildImageContentStatus(image: StoredImage): ImageStatus {
  const { digest, sizeBytes, metadataBytes, architecture, createdAt, properties } = image;
  const templates = image.templates?.map(({ path }) => path);
  return { digest, sizeBytes, metadataBytes, architecture, createdAt, properties, templates };
}
