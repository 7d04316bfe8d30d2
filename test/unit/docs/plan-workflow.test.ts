import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import path from 'node:path';

import { root } from '../../../scripts/root.ts';

describe('docs: the job for pull requests', () => {
  it('is shown as it is tested', () => {
    const read = (file: string): string => readFileSync(path.join(root, file), 'utf8');
    assert(read('docs/how-to/plan.md').includes(read('clients/plan-workflow.yaml')));
  });
});
