import assert from 'node:assert/strict';
import { findJsonLimitViolation } from '../../../src/base/json-limits.ts';

describe('base/json-limits', () => {
  const cases = [
    { name: 'takes 32 levels', text: `${'['.repeat(32)}${']'.repeat(32)}`, want: undefined },
    { name: 'refuses 33 levels', text: '{"a":'.repeat(33), want: 'is nested more than 32 levels deep' },
    { name: 'takes many lists side by side', text: JSON.stringify(Array(100).fill([])), want: undefined },
    { name: 'takes 200,000 items', text: JSON.stringify(Array(200_000).fill(0)), want: undefined },
    {
      name: 'refuses one more',
      text: JSON.stringify(Array(200_001).fill(0)),
      want: 'has more than 200000 fields and items',
    },
    {
      name: 'ignores what is in a string',
      text: JSON.stringify([`"${'[,'.repeat(200_001)}`]),
      want: undefined,
    },
    {
      name: 'finds the end of a string after a backslash',
      text: `["\\\\",${'['.repeat(32)}`,
      want: 'is nested more than 32 levels deep',
    },
  ];
  for (const { name, text, want } of cases) it(name, () => assert.equal(findJsonLimitViolation(text), want));
});
