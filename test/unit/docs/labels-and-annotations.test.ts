import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';
import { markRules } from '../../../src/api/generated/marks.ts';
import { musterVersion } from '../../../src/api/meta.ts';

const page = 'docs/reference/labels-and-annotations.md';
const read = (name: string): string => readFileSync(path.join(root, name), 'utf8');

describe(page, () => {
  it('documents exactly the labels and annotations that the source uses', () => {
    const files = globSync(['{src,web}/**/*.{ts,tsx}', '{crds,manifests}/**/*.yaml'], {
      cwd: root,
      exclude: ['src/api/generated/marks.ts'],
    });
    // Not after a dot or a slash: those are resources, API paths and store keys.
    const pattern = /(?<![./])(?:muster\.dev|\$\{musterGroup\})\/([a-z][a-z0-9-]*)/g;
    const used = files.flatMap((file) => [...read(file).matchAll(pattern)].map(([, name]) => name));
    const listed = [...read(page).matchAll(/^\| `muster\.dev\/([^`]+)`/gm)].map(([, name]) => name);
    assert.deepEqual(new Set(listed), new Set(used.filter((name) => name !== musterVersion)));
  });

  it('lists exactly the labels and annotations for which admission knows who may write them', () => {
    const [marks = ''] = read(page).split('## Finalizers');
    const listed = [...marks.matchAll(/^\| `(muster\.dev\/[^`]+)`/gm)].map(([, name]) => name);
    assert.deepEqual(new Set(markRules.keys()), new Set(listed));
  });
});
