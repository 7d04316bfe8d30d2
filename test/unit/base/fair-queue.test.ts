import assert from 'node:assert/strict';
import { setImmediate as settle } from 'node:timers/promises';
import fc from 'fast-check';
import { FairQueue, type FairLimits, type Worker } from '../../../src/base/fair-queue.ts';
import { neverAborted } from '../../support/build-objects.ts';

/** Work is named by its namespace's letter and a number. */
function open(limits: FairLimits) {
  const queue = new FairQueue(limits);
  const running = new Map<string, Worker>();
  const add = (...names: string[]): void => {
    for (const name of names) queue.enqueue(name.charAt(0), (worker) => running.set(name, worker));
  };
  const end = (name: string): void => {
    const worker = running.get(name) ?? assert.fail(`${name} is not running`);
    running.delete(name);
    worker[Symbol.dispose]();
  };
  return { queue, running, add, end, list: () => [...running.keys()].join(' ') };
}

const many = (letter: string, count: number): string[] =>
  Array.from({ length: count }, (_, index) => `${letter}${index + 1}`);

describe('base/fair-queue', () => {
  it('serves namespaces in turn, and each in order of arrival', () => {
    const { add, end, list } = open({ workers: 1 });
    add(...many('a', 4), 'b1', 'b2', 'c1');
    const order = [];
    for (let name = list(); name !== ''; name = list()) {
      order.push(name);
      end(name);
    }
    assert.equal(order.join(' '), 'a1 a2 b1 c1 a3 b2 a4');
  });

  it("starts background work after its own namespace's other work, but in turn with other namespaces", () => {
    const { queue, running, add, end, list } = open({ workers: 1 });
    add('a1');
    for (const name of ['a9', 'b9']) queue.enqueueBackground(name.charAt(0), (one) => running.set(name, one));
    add('a2', 'a3');
    const order = [];
    for (let name = list(); name !== ''; name = list()) {
      order.push(name);
      end(name);
    }
    assert.equal(order.join(' '), 'a1 a2 b9 a3 a9');
  });

  it('gives a free worker to the namespace that has the fewest', () => {
    const { add, end, list } = open({ workers: 3 });
    add(...many('a', 9), 'b1', 'b2');
    end('a1');
    end('a2');
    assert.equal(list(), 'a3 b1 a4');
  });

  it('keeps spare workers for other namespaces while one namespace uses its entire share', () => {
    const { add, list } = open({ workers: 4, spareWorkers: 4 });
    add(...many('a', 9), ...many('b', 9), ...many('c', 9), 'd1', 'e1');
    assert.equal(list(), 'a1 a2 a3 a4 b1 b2 c1 d1');
  });

  it('lends the worker of an idle task to another task, and resumes the idle task before new tasks', async () => {
    const { add, end, list, running } = open({ workers: 1 });
    add('a1', 'a2', 'a3');
    const user = Promise.withResolvers<string>();
    const resumed = running.get('a1')?.whileIdle(() => user.promise, neverAborted);
    assert.equal(list(), 'a1 a2');
    user.resolve('done');
    assert.equal(await Promise.race([resumed, settle('waiting')]), 'waiting');
    end('a2');
    assert.equal(await resumed, 'done');
    assert.equal(list(), 'a1');
    end('a1');
    assert.equal(list(), 'a3');
  });

  it('loses no worker to a wait that is aborted', async () => {
    const { queue, add, end, list } = open({ workers: 1 });
    const stop = new AbortController();
    const worker = await queue.take('a', stop.signal);
    add('a2');
    const waits = [queue.take('b', stop.signal), worker.whileIdle(() => Promise.resolve(), stop.signal)];
    await settle();
    stop.abort(new Error('cancelled'));
    for (const wait of waits) await assert.rejects(wait, /cancelled/);
    worker[Symbol.dispose]();
    add('c1', 'c2');
    assert.equal(list(), 'a2');
    end('a2');
    assert.equal(list(), 'c1');
  });

  it("keeps its limits, starts a new namespace's task at once beside a busy namespace, and runs all tasks", () => {
    const step = fc.oneof(fc.constantFrom('a', 'b', 'c', 'd'), fc.nat());
    fc.assert(
      fc.property(fc.integer({ min: 1, max: 4 }), fc.array(step, { size: 'large' }), (workers, steps) => {
        const { add, end, running } = open({ workers, spareWorkers: workers });
        let unfinished = 0;
        for (const [index, next] of steps.entries()) {
          const names = [...running.keys()];
          if (typeof next === 'string') {
            const others = new Set(names.map((name) => name.charAt(0)));
            add(`${next}${index}`);
            unfinished += 1;
            if (others.size === 1 && !others.has(next)) assert(running.has(`${next}${index}`));
          } else if (names.length > 0) {
            end(names[next % names.length] ?? '');
            unfinished -= 1;
          }
          assert(running.size <= 2 * workers);
          for (const own of Map.groupBy(running.keys(), (name) => name.charAt(0)).values())
            assert(own.length <= workers);
        }
        for (const name of running.keys()) {
          end(name);
          unfinished -= 1;
        }
        assert.equal(unfinished, 0);
      }),
    );
  });
});
