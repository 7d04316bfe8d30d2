#!/usr/bin/env node
import { CommanderError } from 'commander';
import { describeError } from '../base/describe-error.ts';
import { OperatorError } from '../base/operator-error.ts';
import { MemberRemovedError } from '../membership/validity/member-removed-error.ts';
import { buildProgram } from './build-program.ts';
import { saveUnlistedWrites } from './save-unlisted-writes.ts';

function report(error: unknown): number {
  // commander has written its own message.
  if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : 2;
  if (error instanceof OperatorError) console.error(`musterd: ${describeError(error)}`);
  else console.error('musterd: unexpected failure:', error);
  return error instanceof MemberRemovedError ? MemberRemovedError.exitCode : 1;
}

saveUnlistedWrites();
try {
  await buildProgram().parseAsync();
} catch (error) {
  process.exitCode = report(error);
}
// Exit explicitly: open client connections, or threads left by a failed start, would keep the process alive.
process.exit();
