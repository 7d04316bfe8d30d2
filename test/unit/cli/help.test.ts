import assert from 'node:assert/strict';
import { CommanderError } from 'commander';
import { buildProgram } from '../../../src/cli/program/build-program.ts';

/** Whatever it prints, and its exit code. */
async function run(line: string): Promise<{ readonly code: number; readonly text: string }> {
  const told: string[] = [];
  const write = (text: string) => void told.push(text);
  try {
    await buildProgram({ writeOut: write, writeErr: write }).parseAsync(line.split(' '), { from: 'user' });
    return { code: 0, text: told.join('') };
  } catch (error) {
    assert(error instanceof CommanderError, String(error));
    return { code: error.exitCode, text: told.join('') };
  }
}

describe('cli: help', () => {
  const helps = [
    ['help', /^Usage: muster /],
    ['--help', /^Usage: muster /],
    ['help cluster group add', /^Usage: muster cluster group add /],
    ['cluster help group add', /^Usage: muster cluster group add /],
    ['cluster group help', /^Usage: muster cluster group /],
    ['config set --help', /cloud-init\.user-data,.*migration\.stateful,.*security\.secureboot,/s],
    ['-h', /\nInstances:\n +list.*\nOther:\n +version .*\n +completion .*\n +help [^\n]*\n$/s],
    ['help logs', /^Usage: muster log\|logs /],
    ['help ls', /^Usage: muster list/],
  ] as const;
  for (const [line, want] of helps) {
    it(line, async () => {
      const { code, text } = await run(line);
      assert.match(text, want);
      assert.equal(code, 0);
    });
  }

  const refusals = [
    ['nonsense', /^muster: unknown command "muster nonsense"; available: init, join, .*cluster, /],
    ['get instances -o wide', /^muster: "muster get" is not supported yet; the closest is: "kubectl get"/],
    [
      'project show blue',
      /^muster: "muster project show" is not supported yet; the closest is: "kubectl describe /,
    ],
    [
      'volume rename p v w',
      /^muster: "muster volume rename" is not supported yet; the closest is: "muster storage volume move /,
    ],
    ['nonsense --help', /^muster: unknown command "muster nonsense"/],
    ['help nonsense', /^muster: unknown command "muster nonsense"/],
    ['cluster nonsense n1', /^muster: unknown command "muster cluster nonsense"; available: list, show, /],
    ['cluster nonsense --help', /^muster: unknown command "muster cluster nonsense"/],
    ['help list web', /^muster: "muster list" has no subcommand "web"/],
    ['list --nonsense', /^muster: unknown option '--nonsense'\nUsage: muster list\|ls \[options\] \[inst/],
    ['scale web', /the closest is: "kubectl scale instanceset/],
    ['plan web.yaml', /Write -f before each file/],
    ['ps', /the closest is: "muster list"/],
    ['exec web ls -la', /^muster: unknown option '-la'\n.*\nWrite -- before a command/],
    ['init debian web', /For what "lxc init" does, use "muster launch --no-start"/],
    ['lst', /^muster: unknown command "muster lst"; did you mean list\? Available: init, join, /],
    ['cluster lits', /^muster: unknown command "muster cluster lits"; did you mean list\? Available: list, /],
    ['exec', /^muster: missing required argument 'instance'\nUsage: muster exec \[options\] <instance> /],
  ] as const;
  for (const [line, want] of refusals) {
    it(`${line}: refused`, async () => {
      const { code, text } = await run(line);
      assert.match(text, want);
      assert.notEqual(code, 0);
    });
  }
});
