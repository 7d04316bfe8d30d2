import assert from 'node:assert/strict';

import { extractScripts } from '../../../scripts/shell/extract-scripts.ts';

describe('scripts/extract-scripts', () => {
  const cases = [
    ['text after -c', `run('sh', ['-c', 'ls']);`, 'sh', 'ls'],
    ['a constant by its name', `const listScript = 'ls';`, 'sh', 'ls'],
    [
      'the shell that runs a constant',
      `const script = 'ls'; run({ program: 'bash', args: ['-ec', script] });`,
      'bash -e',
      'ls',
    ],
    ['a shebang', String.raw`const hook = '#!/bin/sh\nls';`, 'sh', '#!/bin/sh\nls'],
    [
      'interpolated constants',
      `const code = 3; const script = \`rm \${file}; exit \${code}\`;`,
      'sh',
      'rm VALUE; exit 3',
    ],
  ] as const;
  for (const [what, source, shell, text] of cases)
    it(`finds ${what}`, () => {
      assert.deepEqual(extractScripts(source), [{ line: 1, shell, text }]);
    });

  it('ignores the -c of another program', () => {
    assert.deepEqual(extractScripts(`run('git', ['-c', 'a=b']);`), []);
  });
});
