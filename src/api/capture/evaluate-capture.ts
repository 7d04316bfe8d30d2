import { findCondition } from '../conditions.ts';
import type { Snapshot } from '../generated/snapshot.ts';
import { readyCondition } from '../report-condition.ts';
import {
  type Capture,
  combineCaptures,
  findInconsistency,
  isCaptureTorn,
  tornCaptureMessage,
} from './consistency.ts';

export type CaptureState =
  | { readonly kind: 'taking' }
  | { readonly kind: 'sound'; readonly capture: Capture }
  /** It is torn, or lacks a volume that was asked for. Another attempt would probably end the same way. */
  | { readonly kind: 'unsound'; readonly message: string }
  /** The member gave it up, or did not see it end. It has to be deleted and taken again. */
  | { readonly kind: 'lost'; readonly message: string };

/** Decides whether a capture may be used. An undefined Snapshot is one that does not exist yet. */
export function evaluateCapture(parts: readonly (Snapshot | undefined)[]): CaptureState {
  const [loss] = parts.flatMap((part) => (part && findLoss(part)) ?? []);
  if (loss !== undefined) return { kind: 'lost', message: loss };
  if (parts.some((part) => part?.status?.takenAt === undefined)) return { kind: 'taking' };
  const capture = combineCaptures(parts.map((part) => part?.status?.capture));
  if (isCaptureTorn(capture)) return { kind: 'unsound', message: tornCaptureMessage };
  const [missing] = parts[0]?.spec.withVolumes === true ? (capture.missingVolumes ?? []) : [];
  return missing === undefined
    ? { kind: 'sound', capture }
    : { kind: 'unsound', message: `it lacks volume ${missing}, which had no disk on the instance's member` };
}

function findLoss({ spec, status }: Snapshot): string | undefined {
  if (status?.capture?.consistency === 'Unknown') return findInconsistency(status.capture);
  const ready = findCondition(status, readyCondition);
  // The member itself retries a snapshot that is not in a group.
  const isFinal = status?.takenAt === undefined && (spec.group !== undefined || spec.withVolumes === true);
  return isFinal && ready?.reason === 'Failed' ? ready.message : undefined;
}
