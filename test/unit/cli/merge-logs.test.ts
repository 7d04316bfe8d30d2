import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import type { AuditPage } from '../../../src/api/access/audit.ts';
import {
  createLogFollower,
  MemberLog,
  mergeLogs,
  type FollowDeps,
} from '../../../src/cli/audit/merge-logs.ts';

/** Pages of seconds, by member. */
function openLogs(pages: Record<string, number[][] | 'hangs' | 'fails'>) {
  const seen = { asked: [] as string[], warnings: [] as string[] };
  const deps: FollowDeps = {
    readPage(member, cursor = '0'): Promise<AuditPage> {
      const own = pages[member] ?? [];
      seen.asked.push(`${member}${cursor}`);
      if (own === 'hangs') return new Promise(() => undefined);
      if (own === 'fails') return Promise.reject(new Error('no answer'));
      const next = Math.min(Number(cursor) + 1, own.length);
      const seconds = own[Number(cursor)] ?? [];
      const items = seconds.map((second) => ({
        at: new Date(second * 1_000).toISOString(),
        member,
        verb: '',
        code: second,
      }));
      return Promise.resolve({
        items,
        cursor: `${next}`,
        hasMore: next < own.length,
        unreadableCount: 0,
        hasGap: false,
      });
    },
    warn: (message) => void seen.warnings.push(message),
    listMembers: () => Promise.resolve(Object.keys(pages)),
    pause: () => nextTurn(),
  };
  return { ...seen, deps, logs: Object.keys(pages).map((member) => new MemberLog(member, deps)) };
}

describe('cli/audit/merge-logs', () => {
  it('merges by time, and asks for each page once and no sooner than it is needed', async () => {
    const { logs, asked, warnings } = openLogs({
      a: [[1, 4], [], [5, 9]],
      b: [[2], [3, 8]],
      c: 'fails',
      d: [],
    });
    const merged = mergeLogs(logs);
    await merged.next();
    assert.deepEqual(asked, ['a0', 'b0', 'c0', 'd0']);
    assert.deepEqual(
      (await Array.fromAsync(merged)).map(({ code }) => code),
      [2, 3, 4, 5, 8, 9],
    );
    assert.deepEqual(asked.slice(4), ['b1', 'a1', 'a2']);
    assert.deepEqual(warnings, ['the log of member c is missing: no answer']);
  });

  it('keeps following the logs when a member hangs, returns or joins', async () => {
    const pages: Parameters<typeof openLogs>[0] = { a: [[1]], b: 'hangs', c: 'fails' };
    const { logs, deps, asked, warnings } = openLogs(pages);
    const readNew = createLogFollower(logs, deps);
    const read = async (count: number): Promise<unknown[]> => {
      const codes: unknown[] = [];
      while (codes.length < count) codes.push(...(await readNew()).map(({ code }) => code));
      return codes;
    };
    assert.deepEqual(await read(1), [1]);
    Object.assign(pages, { a: [[1], [4]], c: [[2]], d: [[3]] });
    assert.deepEqual(await read(3), [2, 3, 4]);
    assert.equal(asked.filter((one) => one === 'b0').length, 1);
    assert.match(
      warnings.join('\n'),
      /^the log of member c is missing.*\nmember c is reachable again[^\n]*$/,
    );
  });
});
