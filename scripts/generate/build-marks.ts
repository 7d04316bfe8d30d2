import { load } from 'js-yaml';
import { format } from 'prettier';
import type { MetadataKeyRules } from '../../src/api/marks/metadata-key-rules.ts';
import { formatRows } from './format-markdown.ts';

interface Mark extends MetadataKeyRules {
  readonly part: 'annotation' | 'label';
  readonly setBy: keyof typeof introductions;
  readonly on: string;
  readonly meaning: string;
}

type Marks = readonly (readonly [key: string, mark: Mark])[];

const introductions = {
  user: 'You may set these:',
  lxd: "LXD's API sets these:",
  internal: 'These are internal:',
};

export function parseMarks(text: string): Marks {
  const marks = load(text) as Record<string, Mark>; // the compiler checks the module, and a test the page
  return Object.entries(marks).map(([name, mark]) => [`muster.dev/${name}`, mark]);
}

/** `src/api/generated/marks.ts`. */
export function buildMarksModule(marks: Marks): string {
  return [
    '// generated from src/api/marks/marks.yaml; do not edit',
    "import type { MetadataKeyRules } from '../marks/metadata-key-rules.ts';\n",
    'export const markRules: ReadonlyMap<string, MetadataKeyRules> = new Map<string, MetadataKeyRules>([',
    ...marks.map(
      ([key, { guard, copy, restore }]) => `  ${JSON.stringify([key, { guard, copy, restore }])},`,
    ),
    ']);\n',
  ].join('\n');
}

/** Returns the reference page with new tables. */
export function buildMarksPage(marks: Marks, page: string): Promise<string> {
  const parts = Object.entries({ label: '## Labels', annotation: '## Annotations' }).flatMap(
    ([part, heading]) => [
      heading,
      ...Object.entries(introductions).flatMap(([setBy, introduction]) => {
        const rows = marks.filter(([, one]) => one.part === part && one.setBy === setBy).map(formatMark);
        return rows.length === 0
          ? []
          : [introduction, formatRows(['Name', 'On', 'Writer', 'Kept by', 'Meaning'], rows)];
      }),
    ],
  );
  const text = page.replace(/^## Labels\n.*(?=^`muster init`)/ms, () => `${parts.join('\n\n')}\n\n`);
  return format(text, { parser: 'markdown' });
}

function formatMark([key, { on, guard, copy, restore, meaning }]: Marks[number]): readonly string[] {
  const byRestore = { drop: [], keep: ['restore'], sameName: ['restore under its name'] }[restore];
  return [
    `\`${key}\``,
    on,
    guard,
    [...{ drop: [], keep: ['copy'], shared: ['shared copy'] }[copy], ...byRestore].join(', '),
    meaning,
  ];
}
