#!/usr/bin/env node
import { CommanderError } from 'commander';
import { buildProgram } from './program/build-program.ts';
import { sanitizeConsoleOutput } from './shared/sanitize-console.ts';
import { formatError } from './shared/format-error.ts';
import { UsageError } from '../base/usage-error.ts';

sanitizeConsoleOutput(console);
// Every user of this machine can read a process's arguments, which may hold a password. The title replaces them.
process.title = 'muster';
try {
  await buildProgram().parseAsync();
} catch (error) {
  if (error instanceof CommanderError) {
    process.exitCode = error.exitCode === 0 ? 0 : 2;
  } else {
    console.error(`muster: ${formatError(error)}`);
    process.exitCode = error instanceof UsageError ? 2 : 1;
  }
}
