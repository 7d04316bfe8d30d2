import { contestedCondition } from '../api/cluster/git.ts';
import { setCondition } from '../api/conditions.ts';
import type { Condition } from '../api/meta.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { formatDiagnostic, type Diagnostic } from '../documents/document-error.ts';

export interface ManifestFindings {
  /** Messages about what was not applied. */
  readonly problems: readonly Diagnostic[];
  /** Messages about what was applied, but perhaps not as its author meant. */
  readonly warnings: readonly Diagnostic[];
  /** Messages about the fields that another writer keeps changing. */
  readonly contested?: readonly Diagnostic[];
}

export const problemsCondition = 'ManifestProblems';

/** Sets the condition in the object's status, or removes the condition if there is nothing to report. */
export function reportFindings(
  status: { conditions?: Condition[] | undefined },
  { problems, warnings, contested = [] }: ManifestFindings,
  nowMs: number,
): void {
  const all = [...contested, ...problems, ...warnings];
  if (all.length === 0) {
    status.conditions = status.conditions?.filter(({ type }) => type !== problemsCondition);
    return;
  }
  const outcome = problems.length > 0 ? 'NotApplied' : 'AppliedWithWarnings';
  const reason = contested.length > 0 ? contestedCondition : outcome;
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
