import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import type { Session } from '../../../../src/hostagent/exec/session.ts';
import { createReadyProbes } from '../../../../src/hostagent/instance/status/ready-probes.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

const question = { subject: 'readiness', command: ['check'] };

describe('hostagent/instance/status/ready-probes', () => {
  /** The command ends with what the test says; `undefined` never does. */
  const open = (answers: (number | undefined)[]) => {
    const clock = new FakeClock();
    const asked: string[] = [];
    const woken: string[] = [];
    const probes = createReadyProbes(
      clock,
      {
        open(name, _program, signal): Promise<Session> {
          asked.push(name);
          const code = answers.shift();
          const ended = new Promise<number>((resolve, reject) => {
            if (code !== undefined) resolve(code);
            signal.addEventListener('abort', () => {
              reject(signal.reason as Error);
            });
          });
          const streams = { stdin: new PassThrough(), stdout: new PassThrough(), stderr: new PassThrough() };
          return Promise.resolve({ ...streams, ended, resize: () => undefined, signal: () => undefined });
        },
      },
      (name) => woken.push(name),
    );
    const ask = async (startedAtMs = 1): Promise<boolean> => {
      probes.read('web', startedAtMs, question);
      await new Promise(setImmediate);
      return probes.read('web', startedAtMs, question) === 0;
    };
    return { clock, asked, ask, probes, woken };
  };

  it('retries the probe after a delay, until the command exits with 0', async () => {
    const { clock, asked, ask } = open([1, 0]);
    assert.deepEqual([await ask(), await ask(), asked.length], [false, false, 1]);
    await clock.advance(1_000);
    assert.deepEqual([await ask(), asked.length], [true, 2]);
  });

  it('ignores the results from an earlier start', async () => {
    const { ask } = open([0, 1]);
    assert.deepEqual([await ask(1), await ask(2)], [true, false]);
  });

  it('gives up a command that hangs', async () => {
    const { clock, asked, ask } = open([undefined, 0]);
    assert.equal(await ask(), false);
    await clock.advance(10_000);
    assert.deepEqual([await ask(), asked.length], [false, 1]);
    await clock.advance(1_000);
    assert.deepEqual([await ask(), asked.length], [true, 2]);
  });

  it('probes all instances in turn, and reports each result', async () => {
    const names = Array.from({ length: 20 }, (_, index) => `web-${index}`);
    const { asked, probes, woken } = open(names.map(() => 0));
    for (const name of names) probes.read(name, 1, question);
    assert.equal(asked.length, 8);
    await new Promise(setImmediate);
    assert.deepEqual(woken, names);
  });

  it('ignores the result of a former probe command', async () => {
    const { ask, probes } = open([0, 1]);
    assert.deepEqual(
      [await ask(), probes.read('web', 1, { ...question, command: ['other'] })],
      [true, undefined],
    );
  });

  it('does not repeat a probe whose result is final', async () => {
    const { clock, asked, probes } = open([0, 1]);
    probes.read('web', 1, { ...question, isFinal: true });
    await clock.advance(60_000);
    assert.deepEqual([probes.read('web', 1, { ...question, isFinal: true }), asked.length], [0, 1]);
  });

  it("runs a namespace's probe while those of another hang", async () => {
    const { probes, woken } = open([...Array.from({ length: 8 }, () => undefined), 0]);
    for (let index = 0; index < 20; index += 1) probes.read(`red_web-${index}`, 1, question);
    probes.read('blue_web', 1, question);
    await new Promise(setImmediate);
    assert.deepEqual(woken, ['blue_web']);
  });
});
