import assert from 'node:assert/strict';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { systemClock } from '../../../../src/base/clock.ts';
import type { Peer } from '../../../../src/consensus/membership/membership.ts';
import { encodePeer, peersPrefix } from '../../../../src/consensus/membership/peer-entry.ts';
import { StoredPeerDirectory } from '../../../../src/consensus/membership/stored-peer-directory.ts';
import { runWhileNameIsCurrent } from '../../../../src/membership/renaming/run-under-one-name.ts';
import { InMemoryStore } from '../../../support/consensus/in-memory-store.ts';

describe('runWhileNameIsCurrent', () => {
  const peer: Peer = { id: '7', name: 'n7', address: 'n7:8443', publicKeySha256: '7', failureDomain: 0 };

  /** Runs for a member that was started as `name`; `is` writes its record as the others would. */
  function start(name: string) {
    const store = new InMemoryStore();
    const peers = new StoredPeerDirectory([]);
    peers.follow(store);
    const stop = new AbortController();
    const state = { runs: 0, isRunning: false };
    const work = async (signal: AbortSignal): Promise<void> => {
      state.runs += 1;
      state.isRunning = true;
      await new Promise((resolve) => {
        signal.addEventListener('abort', resolve, { once: true });
      });
      state.isRunning = false;
    };
    const done = runWhileNameIsCurrent(
      { peers, self: { id: '7', name }, clock: systemClock },
      work,
      stop.signal,
    );
    return {
      state,
      async is(names: Partial<Peer>) {
        const operation = {
          kind: 'put',
          key: `${peersPrefix}7`,
          value: encodePeer({ ...peer, ...names }),
        } as const;
        await store.commit({ conditions: [], operations: [operation] });
        for (let turn = 0; turn < 5; turn += 1) await nextTurn();
      },
      async stop() {
        stop.abort();
        await done;
      },
    };
  }

  it('stops at once when the member gets another name, and does not start again under the old one', async () => {
    const running = start('n7');
    await running.is({});
    assert.deepEqual(running.state, { runs: 1, isRunning: true });
    await running.is({ name: 'west', formerName: 'n7' });
    assert.deepEqual(running.state, { runs: 1, isRunning: false });
    await running.is({ name: 'west' });
    assert.deepEqual(running.state, { runs: 1, isRunning: false });
    await running.stop();
  });

  it('waits under the new name until no object has the former one', async () => {
    const running = start('west');
    await running.is({ name: 'west', formerName: 'n7' });
    assert.equal(running.state.isRunning, false);
    await running.is({ name: 'west' });
    assert.equal(running.state.isRunning, true);
    await running.stop();
  });
});
