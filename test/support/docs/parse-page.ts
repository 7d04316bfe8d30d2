// What a Markdown page tells its reader to type. CONTRIBUTING.md has the rules, for those who write pages.
import { parseCommands, parseTranscript, type Step } from './parse-commands.ts';

export interface Page {
  readonly file: string;
  /** What has to be there before the first step, by the names that the test knows. */
  readonly needs: readonly string[];
  readonly steps: readonly Step[];
}

/** Code that begins with one of them is a command, wherever it stands. */
const ourPrograms = ['muster', 'musterd', 'kubectl', 'helm'];
const commandPattern = new RegExp(`^(?:sudo )?(?:${[...ourPrograms, 'lxc', 'incus'].join('|')})\\s`);

const partPattern = new RegExp(
  [
    /^(?<indent> *)```(?<language>\w*).*\n(?<block>[^]*?)^ *```$/,
    /<!--\s*(?<comment>[^]*?)\s*-->/,
    /(?<table>(?:^\|.*\n?)+)/,
    /(?<isLink>\[)?`(?<span>(?:[^`\n]|\n(?!\n))+)`/,
    /(?<stray>`)/,
  ]
    .map(({ source }) => source)
    .join('|'),
  'gm',
);

interface Reading {
  readonly needs: string[];
  readonly steps: Step[];
  /** Headings of columns that are not run. */
  readonly foreign: string[];
  /** What the next block is saved as. */
  fileName?: string | undefined;
}

/** Throws where a command would be passed over. */
export function parsePage(file: string, text: string): Page {
  const reading: Reading = { needs: [], steps: [], foreign: [] };
  for (const { groups = {}, index } of text.matchAll(partPattern)) {
    const line = text.slice(0, index).split('\n').length;
    try {
      readPart(reading, groups, line);
    } catch (cause) {
      throw new Error(`${file}:${line}: ${cause instanceof Error ? cause.message : ''}`, { cause });
    }
  }
  if (reading.steps.length === 0) throw new Error(`${file} has no commands`);
  return { file, needs: reading.needs, steps: reading.steps };
}

function readPart(reading: Reading, groups: Partial<Record<string, string>>, line: number): void {
  const { block, comment, indent = '', isLink, language = '', span = '', table } = groups;
  if (groups['stray'] !== undefined) throw new Error('this code has no end');
  if (comment !== undefined) readComment(reading, comment, line);
  else if (table !== undefined) reading.steps.push(...parseTable(table, line, reading.foreign));
  else if (block !== undefined)
    readBlock(reading, language, block.replaceAll(new RegExp(`^${indent}`, 'gm'), ''), line + 1);
  else if (commandPattern.test(span)) {
    // The text of a link names a command that the other page explains.
    const command = span.replaceAll(/\s*\n\s*/g, ' ') + (isLink === undefined ? '' : ' --help');
    reading.steps.push({ line, command, isEndless: false });
  }
}

function readComment(reading: Reading, comment: string, line: number): void {
  const [, word, rest = ''] = /^([a-z ]+):\s*([^]*)$/.exec(comment) ?? [];
  if (word === 'needs') reading.needs.push(...rest.split(/,\s*/));
  else if (word === 'run') reading.steps.push({ line, command: rest, isEndless: false });
  else if (word === 'file') reading.fileName = rest;
  else if (word === 'foreign column') reading.foreign.push(rest);
  else throw new Error('a comment has to begin with "needs:", "run:", "file:" or "foreign column:"');
}

function readBlock(reading: Reading, language: string, block: string, line: number): void {
  const { fileName, steps } = reading;
  reading.fileName = undefined;
  if (fileName !== undefined)
    steps.push({ line, command: `cat >${fileName} <<'END OF FILE'\n${block}END OF FILE`, isEndless: false });
  else if (language === 'sh') steps.push(...parseCommands(block, line));
  else if (/^\$ /m.test(block)) steps.push(...parseTranscript(block, line));
  else if (block.split('\n').some((one) => commandPattern.test(one)))
    throw new Error('this block has a command, and is not marked as sh');
}

/** Row by row, from the left. In a column that has one command, all code is taken for commands: so a misspelt program fails. */
function parseTable(table: string, firstLine: number, foreign: readonly string[]): readonly Step[] {
  const [headings = [], ...rows] = table.trimEnd().split('\n').map(splitRow);
  const found = rows.flatMap((cells, row) =>
    cells.flatMap((cell, column) =>
      [...cell.matchAll(/`([^`]+)`( until Ctrl-C)?/g)].map(([, command = '', endless]) => ({
        column,
        step: { line: firstLine + 1 + row, command, isEndless: endless !== undefined },
      })),
    ),
  );
  const isForeign = (column: number): boolean => foreign.includes(headings[column] ?? '');
  const hidden = found.find(({ column, step }) => isForeign(column) && /^musterd? /.test(step.command));
  if (hidden !== undefined) throw new Error(`"${hidden.step.command}" is ours, and in a foreign column`);
  const run = new Set(
    found.filter(({ step }) => commandPattern.test(step.command)).map(({ column }) => column),
  );
  return found.filter(({ column }) => run.has(column) && !isForeign(column)).map(({ step }) => step);
}

function splitRow(row: string): readonly string[] {
  const cells = row.split(/(?<!\\)\|/).slice(1);
  return cells.map((cell) => cell.trim().replaceAll('\\|', '|'));
}
