import { sanitizeLine } from '../../base/sanitize-line.ts';

/** The result of one check. `help` is set if the user should act. */
export interface Finding {
  readonly subject: string;
  readonly state: 'bad' | 'good' | 'unknown' | 'warning';
  readonly message: string;
  readonly help?: string;
}

export const good = (subject: string, message: string): Finding => ({ subject, state: 'good', message });

export const warning = (subject: string, message: string, help: string): Finding => ({
  subject,
  state: 'warning',
  message,
  help,
});

export const bad = (subject: string, message: string, help: string): Finding => ({
  subject,
  state: 'bad',
  message,
  help,
});

const marks: Readonly<Record<Finding['state'], string>> = {
  bad: 'FAIL',
  good: 'ok',
  unknown: '?',
  warning: 'WARN',
};

/** Formats one line per finding, with its fix on the next line. */
export function formatFindings(findings: readonly Finding[]): string {
  const width = Math.max(0, ...findings.map(({ subject }) => subject.length));
  return findings
    .map(({ subject, state, message, help }) => {
      const line = `${marks[state].padEnd(4)}  ${subject.padEnd(width)}  ${sanitizeLine(message)}\n`;
      return help === undefined ? line : `${line}${' '.repeat(width + 8)}-> ${sanitizeLine(help)}\n`;
    })
    .join('');
}

/** Returns 1 if a finding is bad, and 3 if there are only warnings. 2 means a usage error in every command. */
export function exitCodeOf(findings: readonly Finding[]): number {
  const states = new Set(findings.map(({ state }) => state));
  if (states.has('bad')) return 1;
  return states.has('warning') ? 3 : 0;
}
