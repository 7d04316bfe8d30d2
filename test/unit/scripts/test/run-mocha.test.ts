import assert from 'node:assert/strict';

import { chooseLimitMinutes, findFailures, evaluate } from '../../../../scripts/test/run-mocha.ts';

describe('scripts/test/run-mocha', () => {
  it("uses the default timeout for a run within CI's time budget, and scales it up for a longer run", () => {
    const limits = [300, 4_000, undefined].map((seconds) => chooseLimitMinutes({ isLong: true }, seconds));
    assert.deepEqual(limits, [25, 200, 60]);
  });

  const cases = [
    { name: 'takes the word of a runner that ended well', code: 0, counts: [7, 0], want: [7, 0] },
    { name: 'takes the word of a runner whose tests failed', code: 2, counts: [7, 2], want: [7, 2] },
    { name: 'counts a runner that was killed after its last line', code: null, counts: [7, 0], want: [7, 1] },
    { name: 'counts a runner that failed for another reason', code: 1, counts: [7, 0], want: [7, 1] },
    { name: 'counts a runner that ended in the middle of its tests', code: 0, want: [0, 1] },
    { name: 'counts a runner without tests', code: 0, counts: [0, 0], want: [0, 1] },
  ];
  for (const { name, code, counts, want } of cases) {
    it(name, () => {
      const { passed, failed } = evaluate(code, counts === undefined ? null : ['', ...counts.map(String)]);
      assert.deepEqual([passed, failed], want);
    });
  }

  it('extracts the failure reports, also from colored output', () => {
    const output =
      'many lines\n\u001b[31m  1 failing\u001b[0m\n\n  1) what\n     why\n\n7 passed, 1 failed\n';
    assert.equal(findFailures(output), '  1 failing\n\n  1) what\n     why\n\n7 passed, 1 failed');
    assert.equal(findFailures('it\ncrashed'), 'it\ncrashed');
  });
});
