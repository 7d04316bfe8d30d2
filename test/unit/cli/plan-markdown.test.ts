import assert from 'node:assert/strict';

import type { ParserOptions } from 'prettier';
import { parsers } from 'prettier/plugins/markdown';

import type { EffectType, Plan, PlannedObject } from '../../../src/api/plan.ts';
import { formatPlanMarkdown } from '../../../src/cli/plan-markdown.ts';

interface MarkdownNode {
  readonly type: string;
  readonly value?: string;
  readonly children?: readonly MarkdownNode[];
}

/** Prettier's parser reads GitHub's dialect, with tables, autolinks and footnotes. */
async function parse(text: string): Promise<readonly MarkdownNode[]> {
  const flatten = (node: MarkdownNode): readonly MarkdownNode[] => [
    node,
    ...(node.children ?? []).flatMap(flatten),
  ];
  return flatten((await parsers.markdown.parse(text, {} as ParserOptions)) as MarkdownNode);
}

function buildObject(name: string, type: EffectType, message = 'details'): PlannedObject {
  return { apiVersion: 'v1', kind: 'Instance', name, effects: [{ type, message }] };
}

function buildPlan(more: Partial<Plan>): Plan {
  return {
    apiVersion: 'v1',
    kind: 'Plan',
    level: 'changes',
    counts: {},
    objects: [],
    hidden: 0,
    warnings: [],
    ...more,
  };
}

function buildPlanWith(text: string): Plan {
  const effects = [{ type: 'Change', message: text, cause: text }] as const;
  const object = { apiVersion: 'v1', kind: text, namespace: text, name: text, file: text, effects };
  return buildPlan({ objects: [object], warnings: [text, text] });
}

const texts: readonly (readonly [given: string, shown?: string])[] = [
  ['a | b \\| c \\'],
  ['`'],
  ['``` `` ` x'],
  [`${'`'.repeat(100)} @all`],
  [' padded '],
  ['<img src=x onerror=alert(1)> <!-- &amp; </code>'],
  ['[a](https://example.com) ![b](c) <https://example.com> www.example.com ann@example.com [^1]'],
  ['@ann #1 GH-2 team/site#3 :tada: $x$ {{ y }}'],
  ['**a** _b_ ~~c~~ # d'],
  ['[x] done'],
  ['a\n\n# b\r\n/close', 'a\\u000a\\u000a# b\\u000d\\u000a/close'],
  ['\u202eabc\u200b\u001b[2J\0\u2028\ud800', '\\u202eabc\\u200b\\u001b[2J\\u0000\\u2028\\ud800'],
];

describe('a plan as Markdown', () => {
  for (const [given, shown = given] of texts)
    it(`shows ${JSON.stringify(shown.slice(0, 40))} only as code`, async () => {
      const outline = (nodes: readonly MarkdownNode[]) =>
        nodes.map(({ type, value }) => (type === 'inlineCode' ? type : `${type} ${value ?? ''}`));
      const nodes = await parse(formatPlanMarkdown(buildPlanWith(given)));
      assert.deepEqual(outline(nodes), outline(await parse(formatPlanMarkdown(buildPlanWith('plain')))));
      assert.deepEqual(
        nodes.filter(({ type }) => type === 'inlineCode').map(({ value }) => value),
        [shown, shown, `${shown} ${shown}/${shown}`, shown, `${shown} (caused by ${shown})`],
      );
    });

  it('has the summary, then erasures, other harm, warnings and plain changes', () => {
    const plan = buildPlan({
      level: 'failure',
      counts: { Create: 1, Erase: 1, Refused: 1 },
      objects: [
        { ...buildObject('a', 'Create'), file: 'a.yaml', line: 3 },
        buildObject('b', 'Refused'),
        buildObject('c', 'Erase'),
        { ...buildObject('d', 'Change'), effects: [] },
      ],
      warnings: ['careful'],
    });
    assert.deepEqual(formatPlanMarkdown(plan).trimEnd().split('\n\n'), [
      '### Plan: failure',
      'create: 1, erase: 1, refused: 1; unchanged: 1',
      '#### Data loss',
      '- **erase** `Instance c`: `details`',
      '#### Failure',
      '- **refused** `Instance b`: `details`',
      '#### Warnings',
      '- `careful`',
      '#### Changes',
      '- **create** `Instance a` in `a.yaml:3`: `details`',
    ]);
  });

  it('stays within 60,000 bytes, keeps the erasure, and counts what it omits', () => {
    const blocked = Array.from({ length: 500 }, (_, at) =>
      buildObject(`b${at}`, 'Blocked', '語'.repeat(5_000)),
    );
    const text = formatPlanMarkdown(buildPlan({ objects: [...blocked, buildObject('db', 'Erase')] }));
    assert(Buffer.byteLength(text) <= 60_000);
    assert.match(text, /\*\*erase\*\* `Instance db`/);
    assert.match(text, new RegExp(`Not shown: ${500 - (text.match(/blocked/g) ?? []).length} more`));
  });
});
