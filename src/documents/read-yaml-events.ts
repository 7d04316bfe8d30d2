import { parseEvents, YAMLException, type Event } from 'js-yaml';
import { findNoBreakSpace, noBreakSpaceProblem } from '../base/find-no-break-space.ts';
import { sanitizeAndTruncateLine } from '../base/sanitize-line.ts';
import { DocumentError } from './document-error.ts';
import { maxDepth } from './limits.ts';

export interface EventStream {
  /** The text that the events' offsets refer to. It may be re-indented, but has the original's line numbers. */
  readonly source: string;
  readonly events: readonly Event[];
}

export const nestingTooDeepMessage = `it is nested more than ${maxDepth} levels deep`;
/** The most text that may be parsed again while fixing unindented continuation lines. */
const maxRepeatedChars = 8 * 1024 * 1024;
const notIndented = 'deficient indentation';
const indentation = ' '.repeat(64);

export function readYamlEvents(text: string, file: string): EventStream {
  const attempts = parseRepeatedly(text, file);
  for (;;) {
    const { done, value } = attempts.next();
    if (done === true) return value;
  }
}

/** Like `readYamlEvents`, but awaits `takeTurn` between parses, so a server is not blocked. Call the result for the outcome. */
export async function readYamlEventsAsync(
  text: string,
  file: string,
  takeTurn: () => Promise<void>,
): Promise<() => EventStream> {
  const attempts = parseRepeatedly(text, file);
  try {
    for (;;) {
      const { done, value } = attempts.next();
      await takeTurn();
      if (done === true) return () => value;
    }
  } catch (error) {
    return () => {
      throw error;
    };
  }
}

/**
 * YAML requires the continuation lines of a quoted string or a `[...]` list to be indented. kubectl, LXD and Compose do not,
 * and real files rely on that. Leading spaces are insignificant there, so such a line is indented and the text is parsed
 * again.
 */
function* parseRepeatedly(text: string, file: string): Generator<undefined, EventStream> {
  // Files that were concatenated keep their byte order marks.
  let source = text.replace(/^\ufeff/, '').replace(/^(---.*\r?\n)\ufeff/gm, '$1');
  let firstIndented: number | undefined;
  for (let repeatedChars = 0; ; repeatedChars += source.length) {
    try {
      return { source, events: parseEvents(source, { maxDepth }) };
    } catch (error) {
      if (!(error instanceof YAMLException)) throw error;
      const { line, position, column } = error.mark ?? { line: 0, position: 0, column: 0 };
      const canIndent = position < source.length && repeatedChars <= maxRepeatedChars;
      if (error.reason !== notIndented || !canIndent)
        throw (
          explainFence(source, file) ??
          explainSpace(source, file, line) ??
          toDocumentError(error.reason, file, line, firstIndented)
        );
      firstIndented ??= line;
      source = source.slice(0, position - column) + indentation + source.slice(position - column);
    }
    yield;
  }
}

function explainFence(source: string, file: string): DocumentError | undefined {
  const line = source.split('\n').findIndex((text) => text.startsWith('```')) + 1;
  return line === 0
    ? undefined
    : new DocumentError(
        { file, line },
        'invalid YAML: this is a Markdown code fence; remove the lines that begin with ```',
      );
}

function explainSpace(source: string, file: string, errorLine: number): DocumentError | undefined {
  const line = findNoBreakSpace(source, errorLine);
  return line === undefined
    ? undefined
    : new DocumentError({ file, line: line + 1 }, `invalid YAML: ${noBreakSpaceProblem}`);
}

/** `line` and `firstIndented` come from js-yaml, and count from 0. */
function toDocumentError(reason: string, file: string, line: number, firstIndented = line): DocumentError {
  if (reason.includes('maxDepth')) return new DocumentError({ file, line: line + 1 }, nestingTooDeepMessage);
  if (reason !== notIndented && !reason.startsWith('unexpected end of the'))
    return new DocumentError(
      { file, line: line + 1 },
      `invalid YAML: ${sanitizeAndTruncateLine(reason, 200)}`,
    );
  const problem = 'invalid YAML: a quote or bracket is not closed, or its lines are not indented';
  return new DocumentError({ file, line: Math.max(firstIndented, 1) }, problem);
}
