// What a Markdown page tells its reader to type. docs/development/writing-docs.md has the rules.
import { isName } from './check-grammar.ts';
import { parseCommands, parseTranscript, readStep, type Step } from './parse-commands.ts';

export interface Page {
  readonly file: string;
  /** What has to be there before the first step, by the names that the test knows. */
  readonly needs: readonly string[];
  readonly steps: readonly Step[];
  /** Those of blocks that say why no test runs them. */
  readonly excused: readonly Step[];
  /** Nothing to type: the name of a command, or its form with words in capitals. */
  readonly named: readonly Step[];
}

/** Code that begins with one of them is a command, wherever it stands. */
const ourPrograms = ['muster', 'musterd', 'kubectl', 'helm'];
const commandPattern = new RegExp(`^(?:sudo )?(?:${[...ourPrograms, 'lxc', 'incus'].join('|')})\\s`);

/** A page need not start them: they start the page. */
const testsPattern = /^(?:\w+=\S+ )*(?:npm (?:test|run test:)|node scripts\/test-in-guest\.ts)/;

const partPattern = new RegExp(
  [
    /^(?<indent> *)```(?<language>\w*).*\n(?<block>[^]*?)^ *```$/,
    /<!--\s*(?<comment>[^]*?)\s*-->/,
    /^ *_Not run by a test: (?<excuse>.+)_$/,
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
  readonly excused: Step[];
  readonly named: Step[];
  /** The page sets commands beside those of another system: all are run, and in a table all code of their column. */
  readonly isDictionary: boolean;
  isNextExcused?: boolean;
  /** Headings of columns that are not run. */
  readonly foreign: string[];
  /** What the next block is saved as. */
  fileName?: string | undefined;
}

/** For a page that is to be run. */
export function parsePage(file: string, text: string): Page {
  const page = readPage(file, text);
  if (page.steps.length === 0) throw new Error(`${file} has no commands`);
  return page;
}

/** Throws where a command would be passed over. */
export function readPage(file: string, text: string): Page {
  const isDictionary = file.includes('coming-from/');
  const reading: Reading = { needs: [], steps: [], excused: [], named: [], foreign: [], isDictionary };
  for (const { groups = {}, index } of text.matchAll(partPattern)) {
    const line = text.slice(0, index).split('\n').length;
    try {
      readPart(reading, groups, line);
    } catch (cause) {
      throw new Error(`${file}:${line}: ${cause instanceof Error ? cause.message : ''}`, { cause });
    }
  }
  const { needs, steps, excused, named } = reading;
  return { file, needs, steps: steps.filter(({ command }) => !testsPattern.test(command)), excused, named };
}

function readPart(reading: Reading, groups: Partial<Record<string, string>>, line: number): void {
  const { block, comment, indent = '', isLink, language = '', span = '', table } = groups;
  if (groups['stray'] !== undefined) throw new Error('this code has no end');
  if (comment !== undefined) readComment(reading, comment, line);
  else if (groups['excuse'] !== undefined) reading.isNextExcused = true;
  else if (table !== undefined)
    for (const step of parseTable(table, line, reading.foreign)) readSpan(reading, step);
  else if (block !== undefined)
    readBlock(reading, language, block.replaceAll(new RegExp(`^${indent}`, 'gm'), ''), line + 1);
  else if (commandPattern.test(span)) {
    // The text of a link names a command that the other page explains.
    const command = span.replaceAll(/\s*\n\s*/g, ' ') + (isLink === undefined ? '' : ' --help');
    readSpan(reading, { line, command, isEndless: false });
  }
}

function readSpan({ isDictionary, named, steps }: Reading, step: Step): void {
  // Steps run as root, so a word that a remark only mentions, such as `poweroff`, must never become one.
  if (isDictionary && !commandPattern.test(step.command))
    throw new Error(`"${step.command}" is in a column of commands, but starts no known program`);
  if (isDictionary) steps.push(step);
  else if (commandPattern.test(step.command)) (isName(step.command) ? named : steps).push(step);
}

function readComment(reading: Reading, comment: string, line: number): void {
  const [, word, rest = ''] = /^([a-z ]+):\s*([^]*)$/.exec(comment) ?? [];
  if (word === 'needs') reading.needs.push(...rest.split(/,\s*/));
  else if (word === 'run') reading.steps.push(readStep(rest, line));
  else if (word === 'file') reading.fileName = rest;
  else if (word === 'foreign column') reading.foreign.push(rest);
  else throw new Error('a comment has to begin with "needs:", "run:", "file:" or "foreign column:"');
}

function readBlock(reading: Reading, language: string, block: string, line: number): void {
  const { fileName } = reading;
  const steps = reading.isNextExcused === true ? reading.excused : reading.steps;
  reading.fileName = undefined;
  reading.isNextExcused = false;
  if (fileName !== undefined)
    steps.push({ line, command: `cat >${fileName} <<'END OF FILE'\n${block}END OF FILE`, isEndless: false });
  else if (language === 'sh') steps.push(...parseCommands(block, line));
  else if (/^\$ /m.test(block)) steps.push(...parseTranscript(block, line));
  else if (
    /^(?:bash|shell|console)$/.test(language) ||
    block.split('\n').some((one) => commandPattern.test(one))
  )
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
