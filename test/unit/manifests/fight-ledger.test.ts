import assert from 'node:assert/strict';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { FightLedger } from '../../../src/manifests/fights/fight-ledger.ts';
import type { Drift } from '../../../src/manifests/git/find-drift.ts';
import { buildInstance } from '../../support/build-objects.ts';
import { FakeClock } from '../../support/fake-clock.ts';

const edited: Drift = { object: 'Instance a/web', fields: ['.spec.running'], managers: ['cron'] };
const deleted: Drift = { object: 'Instance a/web' };
const plain = buildInstance('web');
const ephemeral = buildInstance('web', { spec: { image: 'a', ephemeral: true } });

describe('manifests: backing off from a fight', () => {
  let clock: FakeClock;
  let fights: FightLedger;
  beforeEach(() => {
    clock = new FakeClock(0);
    fights = new FightLedger(clock);
  });

  /** Returns whether the drift was reverted. */
  function pass(drift: Drift | undefined, object: KubernetesObject, request = 'first'): boolean {
    fights.beginPass(request);
    const isPutOff = fights.mayBackOff('web') && fights.putOff('web', drift) !== undefined;
    if (drift !== undefined && !isPutOff) fights.noteWrite('web', drift, object);
    fights.endRequest();
    return drift !== undefined && !isPutOff;
  }

  /** Applies the object, and lets another writer undo each write after `reaction` seconds. Returns the seconds of the writes. */
  async function fight(drift: Drift, object: KubernetesObject, reaction: number, seconds: number) {
    const writes: number[] = [];
    for (let second = 0; second < seconds; second += 1) {
      const differs = second >= (writes.at(-1) ?? -Infinity) + reaction;
      if (pass(differs ? drift : undefined, object)) writes.push(second);
      await clock.advance(1_000);
    }
    return writes;
  }

  for (const drift of [edited, deleted]) {
    it(`doubles its delay up to five minutes after three ${drift === edited ? 'reverts' : 'recreations'}`, async () => {
      assert.deepEqual(await fight(drift, plain, 1, 1_000), [0, 1, 2, 3, 14, 35, 76, 157, 318, 619, 920]);
      assert.equal(fights.list().length, 1);
    });
  }

  it('reverts occasional changes at once, and reports nothing', async () => {
    assert.deepEqual(await fight(edited, plain, 120, 700), [0, 120, 240, 360, 480, 600]);
    assert.deepEqual(fights.list(), []);
  });

  it('keeps the report between the moves of a slow writer, and ends it after the last', async () => {
    assert.deepEqual(await fight(edited, plain, 60, 309), [0, 60, 120, 180, 250]);
    assert.deepEqual(fights.list(), [
      ['web', { object: edited.object, field: '.spec.running', managers: ['cron'] }],
    ]);
    await clock.advance(fights.findRecheckMs(clock.monotonicMs()) ?? assert.fail());
    assert.deepEqual([clock.now(), fights.list()], [370_000, []]);
  });

  it('carries out a request at once, and reports the next move again', async () => {
    await fight(edited, plain, 1, 100);
    assert(pass(edited, plain, 'second'));
    assert.deepEqual(fights.list(), []);
    assert(!pass(edited, plain, 'second'));
    assert.equal(fights.list().length, 1);
  });

  it('backs off from the first quick exit of an ephemeral instance', async () => {
    assert.deepEqual(await fight(deleted, ephemeral, 1, 100), [0, 11, 32, 73]);
  });

  it('recreates an ephemeral instance at once after a long run', async () => {
    assert.deepEqual(await fight(deleted, ephemeral, 61, 400), [0, 61, 122, 183, 244, 305, 366]);
    assert.deepEqual(fights.list(), []);
  });
});
