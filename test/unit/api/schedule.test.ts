import assert from 'node:assert/strict';
import { parseSchedule, ScheduleError } from '../../../src/api/formats/schedule.ts';

const minuteMs = 60_000;
const fromMs = Date.parse('2026-12-21T00:00:00Z'); // a Monday

/** What is due in a span from then on, without the seconds. */
function listDue(schedule: string, hours: number, seed = 'u1'): readonly string[] {
  const isDue = parseSchedule(schedule, seed);
  return Array.from({ length: hours * 60 }, (_, minute) => fromMs + minute * minuteMs)
    .filter(isDue)
    .map((ms) => new Date(ms).toISOString().slice(5, 16));
}

describe('api/formats/schedule', () => {
  const cases = [
    { schedule: '0 3 * * *', hours: 48, want: ['12-21T03:00', '12-22T03:00'] },
    { schedule: '*/20 1 * * *', hours: 24, want: ['12-21T01:00', '12-21T01:20', '12-21T01:40'] },
    { schedule: '5/30 0 * * *', hours: 24, want: ['12-21T00:05', '12-21T00:35'] },
    { schedule: '0 0-4/2 * * mon', hours: 24 * 7, want: ['12-21T00:00', '12-21T02:00', '12-21T04:00'] },
    { schedule: '0 0 * * 7', hours: 24 * 7, want: ['12-27T00:00'] },
    { schedule: '0 0 23 * tue', hours: 24 * 7, want: ['12-22T00:00', '12-23T00:00'] },
    { schedule: '0 0 1 jan *', hours: 24 * 12, want: ['01-01T00:00'] },
    { schedule: '0 1 * * *, 0 2 * * *', hours: 24, want: ['12-21T01:00', '12-21T02:00'] },
    { schedule: '', hours: 24, want: [] },
  ];
  for (const { schedule, hours, want } of cases) {
    it(`understands "${schedule}"`, () => {
      assert.deepEqual(listDue(schedule, hours), want);
    });
  }

  it('spreads daily schedules over the day, each at a stable time', () => {
    const times = ['u1', 'u2', 'u3'].map((seed) => listDue('@daily', 48, seed));
    assert.deepEqual(
      times.map((due) => due.length),
      [2, 2, 2],
    );
    assert.equal(new Set(times.map(([first]) => first)).size, 3);
    assert.deepEqual(listDue('@hourly', 3, 'u1').length, 3);
  });

  for (const schedule of [
    'daily',
    '@often',
    '60 * * * *',
    '* * * *',
    '5-1 * * * *',
    '*/0 * * * *',
    '1,x * * * *',
  ]) {
    it(`refuses "${schedule}" and says what would be right`, () => {
      assert.throws(
        () => parseSchedule(schedule, ''),
        (error) => {
          assert(error instanceof ScheduleError);
          assert.match(error.message, /write |use /);
          return true;
        },
      );
    });
  }
});
