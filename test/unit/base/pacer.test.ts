import assert from 'node:assert/strict';
import { createEventLoopYielder } from '../../../src/base/pacer.ts';

/** Runs tasks whose stages advance a clock. Returns, for each turn of the event loop with work, the tasks that ran. */
async function runTasks(tasks: number, stages: number, stageMs: number) {
  let nowMs = 0;
  const clock = { monotonicMs: () => nowMs };
  const turns: number[][] = [[]];
  const startTurn = () => {
    turns.push([]);
    next = setImmediate(startTurn);
  };
  let next = setImmediate(startTurn);
  const yielders = Array.from({ length: tasks }, () => createEventLoopYielder(clock));
  nowMs += 1_000;
  await Promise.all(
    yielders.map(async (pace, task) => {
      for (let stage = 0; stage < stages; stage += 1) {
        await pace();
        nowMs += stageMs;
        turns.at(-1)?.push(task);
      }
    }),
  );
  clearImmediate(next);
  return turns.filter((turn) => turn.length > 0);
}

describe('yielding to the event loop', () => {
  it('runs one long stage in a turn, however many tasks wait, and takes them in turns', async () => {
    assert.deepEqual(await runTasks(3, 2, 200), [[0], [1], [2], [0], [1], [2]]);
  });

  it('runs as many short stages in a turn as fit in a slice', async () => {
    assert.deepEqual(await runTasks(7, 1, 10), [
      [0, 1, 2, 3, 4],
      [5, 6],
    ]);
  });

  it('does not interrupt a task within its slice', async () => {
    assert.deepEqual(await runTasks(1, 7, 10), [
      [0, 0, 0, 0, 0],
      [0, 0],
    ]);
  });

  it('resumes the other tasks after one has failed', async () => {
    let nowMs = 0;
    const [first, second] = [1, 2].map(() => createEventLoopYielder({ monotonicMs: () => nowMs }));
    nowMs += 1_000;
    const outcomes = await Promise.allSettled([first().then(() => assert.fail('of the task')), second()]);
    assert.deepEqual(
      outcomes.map(({ status }) => status),
      ['rejected', 'fulfilled'],
    );
  });
});
