import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { enterPhase, mayEnterPhase, movePhases } from '../../../../src/api/placement/move-phases.ts';
import type { Move } from '../../../../src/api/placement/move.ts';

const requested: Move = { to: 'b', reason: 'Requested' };
const phases = Object.keys(movePhases);
const writers = ['target', 'source', 'controller'] as const;

describe('api/placement/move-phases', () => {
  it('leads from a request to the handover, and drops the message of the previous phase', () => {
    const copying = enterPhase('controller', requested, 'Copying');
    const stopping = enterPhase('target', enterPhase('target', copying, 'Copying', '1 GiB'), 'Stopping');
    assert.deepEqual(stopping, { ...requested, phase: 'Stopping', message: undefined });
    const copied = enterPhase('target', enterPhase('source', stopping, 'Finishing'), 'Copied');
    assert.equal(enterPhase('controller', copied, 'Starting').phase, 'Starting');
  });

  it('throws on a transition that is not in the table', () => {
    assert.throws(() => enterPhase('target', { ...requested, phase: 'Stopping' }, 'Finishing'), {
      message: 'the target of a move cannot change its phase from Stopping to Finishing',
    });
    assert.throws(() => enterPhase('controller', requested, 'Starting'), /from Pending to Starting/);
  });

  it('hands over only after the source has stopped and the target has all data', () => {
    const waysInto = (to: string) =>
      phases.flatMap((from) =>
        writers.filter((by) => from !== to && mayEnterPhase(by, from, to)).map((by) => `${from} ${by}`),
      );
    assert.deepEqual(['Finishing', 'Copied', 'Starting'].map(waysInto), [
      ['Stopping source'],
      ['Finishing target'],
      ['Copied controller'],
    ]);
  });

  it('allows no transition from an unknown phase', () => {
    for (const from of ['Later', 'constructor', 7]) assert(!mayEnterPhase('controller', from, 'Copying'));
  });

  it('matches the table in the how-to', () => {
    const page = readFileSync(new URL('../../../../docs/how-to/moving.md', import.meta.url), 'utf8');
    const [, , ...rows] = /^\| From .*?(?=\n\n)/ms.exec(page)?.[0].split('\n') ?? [];
    const documented = rows.map((row) =>
      row
        .split('|')
        .slice(1, -1)
        .map((cell) => cell.match(/\w+/g) ?? []),
    );
    const actual = Object.entries(movePhases)
      .filter(([, { next }]) => Object.keys(next).length > 0)
      .map(([from, { next }]) => [
        [from],
        ...writers.map((by) => next[by]?.filter((to) => to !== from) ?? []),
      ]);
    assert.deepEqual(documented, actual);
  });
});
