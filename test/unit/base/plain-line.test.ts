import assert from 'node:assert/strict';
import { sanitizeAndTruncateLine } from '../../../src/base/sanitize-line.ts';

describe('base/sanitize-line: sanitizeAndTruncateLine', () => {
  const cases = [
    ['joins lines', ' one\r\n\ttwo\u2028', 'one two'],
    ['gives a terminal no orders', 'a\u001b[2J\u202eb', 'a [2J b'],
    ['keeps letters of any script', 'Zürich 東京', 'Zürich 東京'],
    ['says that it has cut', 'x'.repeat(11), 'xxxxxxxxx…'],
    ['leaves no half of a character', 'xxxxxxxx😀x', 'xxxxxxxx\ufffd…'],
  ] as const;
  for (const [what, text, want] of cases)
    it(what, () => assert.equal(sanitizeAndTruncateLine(text, 10), want));
});
