import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';

import { sendSignal, waitUntilGone } from '../../scripts/lab/processes.ts';
import type { LabMember } from '../../scripts/lab/spec.ts';
import { takeTurns } from '../kit/take-turns.ts';
import { forEachAtOnce, namesOf, timeoutMs, poll, time } from '../systems/system.ts';
import { memberAt, toRows, type Peer, type Row, type Trial } from './peer.ts';

const eventLimitMs = 10_000;
// Of a cluster that has just got a member back, before it loses another.
const calmMs = 2_000;

/** Each member in turn is asked to change an instance of its own, and the next one tells of it. */
export async function measureWrites(trial: Trial): Promise<readonly Row[]> {
  const { peers, isQuick } = trial;
  await using stack = new AsyncDisposableStack();
  const heard = new EventEmitter();
  const write = async (peer: Peer, index: number, note: string): Promise<readonly number[]> => {
    const asked = memberAt(peer, index);
    const name = noteOn(asked);
    const signal = AbortSignal.timeout(eventLimitMs);
    const figures = await Promise.all([
      time(() => peer.writeNote(asked, name, note)),
      time(() => once(heard, `${peer.name} ${name}`, { signal })),
    ]);
    assert.equal(await peer.readNote(memberAt(peer, index + 1), name), note);
    return figures;
  };
  await addNoteHolders(stack, trial);
  for (const peer of peers) {
    for (const [index, member] of peer.members.entries()) {
      const name = noteOn(member);
      stack.use(await peer.listen(memberAt(peer, index + 1), name, () => heard.emit(`${peer.name} ${name}`)));
      // The members of LXD connect to each other for events only with a heartbeat.
      await poll(`an event of ${peer.name}`, () => succeeds(write(peer, index, `${performance.now()}`)));
    }
  }
  const turns = Array.from({ length: isQuick ? 3 : 45 }, (_, index) => index);
  const answers = await takeTurns(peers, turns, (peer, index) => write(peer, index, `${index}`), 100);
  return toRows(['config write', 'event at another member'], answers);
}

export async function measureLeaderLoss(trial: Trial): Promise<readonly Row[]> {
  await using stack = new AsyncDisposableStack();
  await addNoteHolders(stack, trial);
  const samples = await takeTurns(
    trial.peers,
    namesOf('round', trial.isQuick ? 1 : 3),
    async (peer, note) => {
      const leader = await peer.waitForLeader();
      const place = peer.members.indexOf(leader);
      const asked = memberAt(peer, place + 1);
      const daemon = await peer.findDaemon(leader);
      await delay(calmMs);
      await peer.writeNote(asked, noteOn(asked), `before ${note}`);
      const ms = await time(async () => {
        assert((await sendSignal(daemon, 'SIGKILL')) && (await waitUntilGone(daemon, timeoutMs)));
        await poll(`a write to ${peer.name}`, () => succeeds(peer.writeNote(asked, noteOn(asked), note)));
      });
      await peer.revive(leader);
      assert.notEqual(await peer.waitForLeader(leader), leader, `${peer.name} has not lost its leader`);
      assert.equal(await peer.readNote(leader, noteOn(asked)), note);
      return ms;
    },
  );
  return [{ what: 'leader killed, until a write', unit: 'ms', samples }];
}

/** Leaves its containers to go with the clusters, which is quicker by minutes: it has to be the last part. */
export async function measureList({ peers, launch, isQuick }: Trial): Promise<readonly Row[]> {
  const names = namesOf('listed', isQuick ? 9 : 500);
  await Promise.all(
    peers.map((peer) =>
      forEachAtOnce([...names.entries()], 3, ([index, name]) =>
        peer.createBare(name, { ...launch, member: memberAt(peer, index).name }),
      ),
    ),
  );
  await delay(calmMs);
  const samples = await takeTurns(peers, namesOf('round', isQuick ? 3 : 15), async (peer) => {
    let ms = NaN;
    // After so many creations, a member may count as offline for a while. A list without its instances is not measured.
    await poll(`the whole list of ${peer.name}`, async () => {
      const startedMs = performance.now();
      const listed = new Set(await peer.list());
      ms = performance.now() - startedMs;
      if (names.every((name) => listed.has(name))) return true;
      console.log(`  ${peer.name} listed only ${listed.size} instances`);
      return delay(calmMs, false);
    });
    return ms;
  });
  return [{ what: `list of ${names.length}`, unit: 'ms', samples }];
}

function noteOn({ name }: LabMember): string {
  return `note-${name}`;
}

/** A stopped container on each member. They go with the stack. */
async function addNoteHolders(stack: AsyncDisposableStack, { peers, launch }: Trial): Promise<void> {
  for (const peer of peers) {
    for (const member of peer.members) {
      await peer.createBare(noteOn(member), { ...launch, member: member.name });
      stack.defer(() => peer.delete(noteOn(member)));
    }
  }
}

function succeeds(work: Promise<unknown>): Promise<boolean> {
  return work.then(
    () => true,
    () => false,
  );
}
