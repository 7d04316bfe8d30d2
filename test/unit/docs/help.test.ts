import assert from 'node:assert/strict';

import type { Command } from 'commander';

import { buildProgram as buildMuster } from '../../../src/cli/program/build-program.ts';
import { buildProgram as buildMusterd } from '../../../src/daemon/build-program.ts';

function listSilent(command: Command, above = ''): readonly string[] {
  const words = `${above} ${command.name()}`.trim();
  const below = command.createHelp().visibleCommands(command);
  return [
    ...(command.description() === '' ? [words] : []),
    ...below.flatMap((one) => listSilent(one, words)),
  ];
}

describe('docs: the help', () => {
  it('has a description for every command', () => {
    assert.deepEqual([...listSilent(buildMuster()), ...listSilent(buildMusterd())], []);
  });
});
