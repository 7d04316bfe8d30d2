import { setCondition } from '../api/conditions.ts';
import type { Condition } from '../api/meta.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { formatDiagnostic, type Diagnostic } from '../documents/document-error.ts';

export interface ManifestFindings {
  /** Messages about what was not applied. */
  readonly problems: readonly Diagnostic[];
  /** Messages about what was applied, but perhaps not as its author meant. */
  readonly warnings: readonly Diagnostic[];
}

export const problemsCondition = 'ManifestProblems';

/** Sets the condition in the object's status, or removes the condition if there is nothing to report. */
export function reportFindings(
  status: { conditions?: Condition[] | undefined },
  { problems, warnings }: ManifestFindings,
  nowMs: number,
): void {
  const all = [...problems, ...warnings];
  if (all.length === 0) {
    status.conditions = status.conditions?.filter(({ type }) => type !== problemsCondition);
    return;
  }
  const reason = problems.length > 0 ? 'NotApplied' : 'AppliedWithWarnings';
  setCondition(
    status,
    { type: problemsCondition, status: 'True', reason, message: summarizeFindings(all) },
    nowMs,
  );
}

export function summarizeFindings([first, ...others]: readonly Diagnostic[]): string {
  return `${first === undefined ? '' : formatBriefly(first)}${others.length > 0 ? ` (and ${others.length} more)` : ''}`;
}

export function formatBriefly(remark: Diagnostic): string {
  return sanitizeAndTruncateLine(formatDiagnostic(remark), 600);
}
