import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { parsePage } from '../../support/docs/parse-page.ts';
import { runPage } from '../../support/docs/run-page.ts';

const fence = '```';
const block = (language: string, ...lines: readonly string[]) => [fence + language, ...lines, fence];
const parse = (lines: readonly string[], file = 'coming-from/page.md') =>
  parsePage(file, `${lines.join('\n')}\n`);
const table = ['| Theirs | Ours |', '| - | - |'];

describe('docs: the commands of a page', () => {
  const found: readonly (readonly [string, readonly string[], readonly string[]])[] = [
    ['lines of a block', block('sh', 'a # why', '', '# note', 'b'), ['2 a # why', '5 b']],
    ['continued lines', block('sh', 'a \\', '  b |', '  c', 'd'), ['2 a \\\n  b |\n  c', '5 d']],
    ['a here-document', block('sh', "a <<'E'", '', '# x', 'E', 'b'), ["2 a <<'E'\n\n# x\nE", '6 b']],
    ['a block in a list', ['1. So:', ...block('sh', 'a').map((line) => `   ${line}`)], ['3 a']],
    ['a transcript', block('console', '$ a', 'printed', '$ b'), ['2 a', '4 b']],
    ['prose', ['Say `muster', 'list`, not `spec.list` or `muster`.'], ['1 muster list']],
    ['the text of a link', ['[`muster init`](joining.md)'], ['1 muster init --help']],
    ['a hidden command', ['<!-- run: a -->'], ['1 a']],
    [
      'all code in a column of commands',
      [...table, '| `word` | `muster a \\| b`, `muster c` |'],
      ['3 muster a | b', '3 muster c'],
    ],
    [
      'rows before columns',
      [...table, '| `lxc a` | `muster a` |', '| `lxc b` | |'],
      ['3 lxc a', '3 muster a', '4 lxc b'],
    ],
    [
      'nothing of a foreign column',
      ['<!-- foreign column: Theirs -->', ...table, '| `kubectl a` | `kubectl b` |'],
      ['4 kubectl b'],
    ],
  ];
  for (const [what, lines, want] of found) {
    it(`takes ${what}`, () => {
      assert.deepEqual(
        parse(lines).steps.map(({ command, line }) => `${line} ${command}`),
        want,
      );
    });
  }

  it('refuses other code in a column of commands, instead of running it', () => {
    assert.throws(
      () => parse(['| a |', '|-|', '| `muster list` |', '| `poweroff` |']),
      /starts no known program/,
    );
  });

  it('runs only complete commands from the sentences and tables of other pages', () => {
    const { steps, named } = parse(
      [
        '`muster cluster remove --force`, `kubectl apply`, `muster stop NAME`, `muster stop a`',
        ...table,
        '| | `b`, `kubectl get c` |',
      ],
      'page.md',
    );
    assert.deepEqual(
      steps.map(({ command }) => command),
      ['muster stop a', 'kubectl get c'],
    );
    assert.equal(named.length, 3);
  });

  it('skips a code block only for a reason that is visible to the reader', () => {
    const { steps, excused } = parse([
      '_Not run by a test: why._',
      '',
      ...block('sh', 'a'),
      ...block('sh', 'b'),
    ]);
    assert.deepEqual(
      [excused, steps].map((some) => some.map(({ command }) => command)),
      [['a'], ['b']],
    );
  });

  const refused = [
    [block('bash', 'muster list'), /page\.md:1: this block has a command, and is not marked as sh/],
    [['', '<!-- skip -->'], /page\.md:2: a comment has to begin with/],
    [['<!-- foreign column: Ours -->', ...table, '| | `muster a` |'], /"muster a" is ours/],
    [['```sh', 'muster list'], /page\.md:1: this code has no end/],
    [['Words alone.'], /page\.md has no commands/],
  ] as const;
  for (const [lines, want] of refused) {
    it(`refuses: ${want.source}`, () => {
      assert.throws(() => parse(lines), want);
    });
  }

  async function run(lines: readonly string[]): Promise<void> {
    const directory = await mkdtemp(path.join(tmpdir(), 'muster-page-'));
    const places = new Map([
      ['here', { launcher: [], variables: { AT: 'home' } }],
      ['n2', { launcher: ['env', 'HOST=n2'], variables: { AT: "n2's" } }],
    ]);
    const terminal = { directory: path.join(directory, 'reader'), env: process.env, places };
    await runPage(parse(lines), terminal).finally(() => rm(directory, { recursive: true }));
  }

  it('keeps files, variables and the directory from one command to the next', () =>
    run([
      ...['<!-- file: a.yaml -->', '', ...block('yaml', 'a: $b')],
      ...block('sh', 'mkdir d', 'cd d', 'word=$(cat ../a.yaml)', `test "$word" = 'a: $b'`),
    ]));

  it('does what the comment of a command says', () =>
    run(
      block(
        'sh',
        `test "$HOST $AT" = "n2 n2's" # on n2`,
        'test $AT = home # on second thought',
        'test -t 0; read -r word; test "$word" = yes # answer "yes"',
        'exit 3 # exit code 3',
      ),
    ));

  it('fails for an unknown host name in a comment', () =>
    assert.rejects(run(block('sh', 'true # in rome')), /there is no place "rome"/));

  it('names the file and line of a command that fails, also within a pipe', () =>
    assert.rejects(
      run(block('sh', 'true', 'ls /nowhere | cat')),
      /page\.md:3: ls .*\nexited with code 2:\nls: /,
    ));

  it('fails when a command exits that should keep running', () =>
    assert.rejects(run(block('sh', 'true # until Ctrl-C')), /exited with code 0 before Ctrl-C/));
});
