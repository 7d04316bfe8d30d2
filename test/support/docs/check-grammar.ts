import type { Command } from 'commander';

import { findSubcommand } from '../../../src/cli/completion/candidates.ts';
import { buildProgram as buildMuster } from '../../../src/cli/program/build-program.ts';
import { buildProgram as buildMusterd } from '../../../src/daemon/build-program.ts';

const programs = new Map([buildMuster(), buildMusterd()].map((program) => [program.name(), program]));
const placeholderPattern = /(?<![$\w])[A-Z]{2,}\b|…/;

/** Whether code in a sentence only names a command, with flags at most, or shows its form. */
export function isName(text: string): boolean {
  const [first = '', ...words] = text.replace(/^sudo /, '').split(/\s+/);
  const program = programs.get(first);
  const operandCount =
    program === undefined
      ? words.slice(1).filter((word) => !word.startsWith('-')).length
      : descend(program, words).operands.length;
  return operandCount === 0 || placeholderPattern.test(text);
}

/** The commands and flags in a line of bash that `muster` or `musterd` do not have. */
export function checkGrammar(text: string): readonly string[] {
  const plain = text.replaceAll('\\\n', ' ').replaceAll(/'[^']*'|"(?:(?!\$\()[^"\n])*"|\s# .*/g, ' _ ');
  const calls = plain.matchAll(/(?:^|[|;(]|&&) *(?:sudo )?(musterd?) ([^|;&()<>\n]*)/gm);
  return [...calls].flatMap(([, name = '', rest = '']) => {
    const program = programs.get(name);
    if (program === undefined) return [];
    const { command, operands, unknownFlags } = descend(program, rest.split(' ').filter(Boolean));
    const [word = '_'] = operands;
    const isUnknown = command.commands.length > 0 && word !== '_' && !placeholderPattern.test(word);
    return [...(isUnknown ? [word] : []), ...unknownFlags].map(
      (one) => `"${command.name()}" has no "${one}"`,
    );
  });
}

function descend(program: Command, words: readonly string[]) {
  let command = program;
  const operands: string[] = [];
  const unknownFlags: string[] = [];
  const rest = words.values();
  for (const word of rest) {
    if (word === '--') break;
    const below = operands.length === 0 ? findSubcommand(command, word) : undefined;
    if (below !== undefined) command = below;
    else if (!/^-./.test(word)) operands.push(word);
    else if (word !== '--help') {
      const option = findOption(command, word.replace(/=.*/, ''));
      if (option === undefined) unknownFlags.push(word);
      else if (option.required && !word.includes('=')) rest.next();
    }
  }
  return { command, operands, unknownFlags };
}

function findOption(command: Command | null, flag: string): Command['options'][number] | undefined {
  if (command === null) return undefined;
  // A group such as `muster adopt` hands its flags to the command that it stands for.
  const options = [command, ...command.commands.filter((one) => one.name() === 'plan')].flatMap(
    (one) => one.options,
  );
  return (
    options.find(({ long, short }) => flag === long || flag === short) ?? findOption(command.parent, flag)
  );
}
