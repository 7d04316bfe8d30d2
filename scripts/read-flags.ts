import path from 'node:path';
import { parseArgs, type ParseArgsOptionsConfig } from 'node:util';

import { describeError } from '../src/base/describe-error.ts';

/** The flags that a script was called with. Where they ask for help or are none of its own, it says what there is, and ends. */
export function readFlags<Options extends ParseArgsOptionsConfig>(options: Options) {
  return parse('', options).values;
}

/** The same for a script that also takes words, which `words` describes. */
export function readArguments<Options extends ParseArgsOptionsConfig>(words: string, options: Options) {
  const { values, positionals } = parse(` ${words}`, options);
  return { values, positionals: positionals as readonly string[] }; // its type cannot tell that they are allowed
}

function parse<Options extends ParseArgsOptionsConfig>(words: string, options: Options) {
  const usage = describeUsage(options) + words;
  if (process.argv.includes('--help')) {
    console.log(usage);
    process.exit();
  }
  try {
    return parseArgs({ options, allowPositionals: words !== '' });
  } catch (error) {
    console.error(`${describeError(error)}\n${usage}`);
    process.exit(2);
  }
}

function describeUsage(options: ParseArgsOptionsConfig): string {
  const flags = Object.entries(options).map(([name, { type, default: usual = 'VALUE' }]) =>
    type === 'boolean' ? ` [--${name}]` : ` [--${name} ${String(usual)}]`,
  );
  return `Usage: node ${path.relative('.', process.argv[1] ?? '')}${flags.join('')}`;
}
