import { isRedundantWarning, type WarnedRequest } from '../../api/warnings.ts';
import { sanitizeLine } from '../../base/sanitize-line.ts';

/** Maps the last word of a command to the effects that it explicitly requests. The texts are those of `src/plan/effects/`. */
const requestedEffects = new Map([
  ['copy', /: the disks of an existing copy are overwritten/],
  ['evacuate', /: (restarted for|stopped:) /],
  ['move', /: (restarted for |the snapshots are erased)/],
  ['rebuild', /: (restarted for |the root disk is rebuilt)/],
  ['rename', /: restarted for /],
  ['restart', /: restarted for /],
  ['restore', /: (restarted for |all data written since )/],
  ['shutdown', /: a shutdown stops /],
  ['upgrade', /: an upgrade evacuates /],
]);

/** Prints the server's Warnings once each, as kubectl does, except those that repeat what the user asked for. */
export class WarningPrinter {
  /** The last word of the running command. */
  command = '';
  readonly #printed = new Set<string>();
  readonly #write: (line: string) => void;

  constructor(write: (line: string) => void) {
    this.#write = write;
  }

  readonly print = (text: string, request: WarnedRequest): void => {
    const isRequested = isRedundantWarning(text, request) || requestedEffects.get(this.command)?.test(text);
    // If the user asked for the erasure, print only the part of the Warning that explains how to undo it.
    const [, subject, undo] =
      /^([^:]+): .*; ("muster trash restore" can undo .*|it cannot be undone .*)$/.exec(text) ?? [];
    const line = isRequested === true ? undo && `Note: ${subject ?? ''}: ${undo}` : `Warning: ${text}`;
    if (line === undefined || this.#printed.has(text)) return;
    this.#printed.add(text);
    this.#write(sanitizeLine(line));
  };
}

/** A single printer for the process, because some commands connect several times. */
export const warningPrinter = new WarningPrinter((line) => console.error(line));
