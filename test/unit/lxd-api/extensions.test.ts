import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { Body } from '../../../src/lxd-api/body.ts';
import { routeGroups } from '../../../src/lxd-api/routes.ts';

describe("the extensions of LXD's API", () => {
  const page = readFileSync('docs/reference/lxd-api/extensions.md', 'utf8');
  const announced = new Set(routeGroups.flatMap(({ extensions }) => extensions));
  const listIn = (heading: string, pattern = /(?<=`)[\w-]+(?=`)/g) =>
    page
      .split('\n## ')
      .find((section) => section.startsWith(heading))
      ?.match(pattern) ?? [];
  const served = listIn('Announced');
  const others = [...listIn('With a fallback', /(?<=^\| `)\w+/gm), ...listIn('Refused')];

  it('documents each extension that clients test for exactly once', () => {
    const count = Number(/test for (\d+) extensions/.exec(page)?.[1]);
    assert.deepEqual([new Set([...served, ...others]).size, served.length + others.length], [count, count]);
  });

  it('announces those that are documented as announced, and none of the others', () => {
    assert.deepEqual(
      [...served, ...others].filter((name) => announced.has(name)),
      served,
    );
  });

  it('accepts an empty struct from a newer client, and refuses a non-empty struct, naming its field', () => {
    new Body({ source: { name: '', refresh: false, secrets: null } }).finish();
    assert.throws(() => new Body({ source: { name: 'a' } }).finish(), /"source" is not supported/);
  });
});
