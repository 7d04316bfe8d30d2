import { UsageError } from '../base/usage-error.ts';

export interface SourceLocation {
  /** The file's name as the user gave it, or `standard input`. */
  readonly file: string;
  /** The line number, counted from 1. Absent if the problem concerns the whole file. */
  readonly line?: number;
}

/** A problem or warning at a place in a user's file. */
export interface Diagnostic extends SourceLocation {
  readonly problem: string;
}

/** Returns `web.yaml:12: problem`, the form that editors can jump to. */
export function formatDiagnostic({ file, line, problem }: Diagnostic): string {
  return `${line === undefined ? file : `${file}:${line}`}: ${problem}`;
}

/** A user's file is wrong at a known place. */
export class DocumentError extends UsageError {
  readonly remark: Diagnostic;

  constructor({ file, line }: SourceLocation, problem: string) {
    const remark = { file, ...(line !== undefined && { line }), problem };
    super(formatDiagnostic(remark));
    this.remark = remark;
  }
}
