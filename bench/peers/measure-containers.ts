import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';

import { takeTurns } from '../kit/take-turns.ts';
import { discard, namesOf, time } from '../systems/system.ts';
import { measureRest } from './measure-rest.ts';
import { memberAt, toRows, type Peer, type Row, type Trial } from './peer.ts';

const turnsOfCrowd = 5;
const evacuated = 'n3';
// Muster deletes the former copies of what has moved after it has answered.
const restMs = 1_000;

export async function measureLaunches({ peers, launch, isQuick }: Trial): Promise<readonly Row[]> {
  const names = namesOf('one', isQuick ? 2 : 9);
  const answers = await takeTurns(peers, names, async (peer, name) => {
    const runningMs = await time(() => peer.launch(name, launch));
    const addressMs = runningMs + (await time(() => peer.waitForAddress(name)));
    await peer.exec(name, ['sh', '-c', 'ip -4 addr show eth0 | grep -q inet']);
    return [runningMs, addressMs];
  });
  await discardEverywhere(peers, names);
  return toRows(['launch until it runs', 'launch until it has an address'], answers);
}

/** And what the clusters cost at rest while all of those run. */
export async function measureCrowd({ peers, launch, isQuick }: Trial): Promise<readonly Row[]> {
  const batches = namesOf('crowd', turnsOfCrowd).map((prefix) => namesOf(prefix, isQuick ? 1 : 10));
  const names = batches.flat();
  const answers = await takeTurns(peers, batches, async (peer, batch) => {
    const ms = await time(() => Promise.all(batch.map((name) => peer.launch(name, launch))));
    // Not timed: to ask LXD for ten addresses again and again would slow its launches.
    for (const name of batch) await peer.waitForAddress(name);
    return ms;
  });
  // As long as Muster's interval between two reconciles of a container.
  const resting = await measureRest(peers, `${names.length} idle containers`, isQuick ? [1, 2] : [20, 120]);
  await discardEverywhere(peers, names);
  const samples = answers.map((turns) => [turns.reduce((sum, ms) => sum + ms)]);
  return [{ what: `${names.length} launches`, unit: 'ms', samples }, ...resting];
}

export async function measureExec({ peers, launch, isQuick }: Trial): Promise<readonly Row[]> {
  const names = namesOf('shell', 3);
  for (const peer of peers) {
    for (const [index, name] of names.entries()) {
      await peer.launch(name, { ...launch, member: memberAt(peer, index).name });
      await peer.waitForAddress(name);
      await peer.exec(name);
      await assert.rejects(peer.exec(name, ['false']), `${peer.name} does not tell how a program ends`);
    }
  }
  const turns = Array.from({ length: isQuick ? 1 : 7 }, () => names).flat();
  const samples = await takeTurns(peers, turns, (peer, name) => time(() => peer.exec(name)), 100);
  await discardEverywhere(peers, names);
  return [{ what: 'exec', unit: 'ms', samples }];
}

export async function measureCopies({ peers, launch, isQuick }: Trial): Promise<readonly Row[]> {
  // The first on each member is not counted: it is the first use of that code in the daemon.
  const [uncounted, counted] = isQuick ? [1, 1] : [3, 6];
  const names = namesOf('model', uncounted + counted);
  const copyOf = (name: string): string => `${name}-copy`;
  const placeOf = (peer: Peer, name: string) => ({
    ...launch,
    member: memberAt(peer, names.indexOf(name)).name,
  });
  const forEach = (work: (peer: Peer, name: string) => Promise<void>) =>
    Promise.all(
      peers.map(async (peer) => {
        for (const name of names) await work(peer, name);
      }),
    );
  await forEach(async (peer, name) => {
    await peer.launch(name, placeOf(peer, name));
    await peer.waitForAddress(name);
    await peer.push(name, Buffer.from('before'));
  });
  const snapshots = await takeTurns(peers, names, (peer, name) => time(() => peer.snapshot(name)));
  await forEach((peer, name) => peer.push(name, Buffer.from('after')));
  const copies = await takeTurns(peers, names, (peer, name) =>
    time(() => peer.copy(name, copyOf(name), placeOf(peer, name))),
  );
  await forEach(async (peer, name) => {
    await peer.start(copyOf(name));
    await peer.exec(copyOf(name), ['grep', '-qx', 'before', '/root/pushed']);
  });
  await discardEverywhere(peers, [...names.map(copyOf), ...names]);
  return [
    { what: 'snapshot', unit: 'ms', samples: snapshots.map((own) => own.slice(uncounted)) },
    { what: 'copy', unit: 'ms', samples: copies.map((own) => own.slice(uncounted)) },
  ];
}

export async function measureEvacuation({ peers, launch, isQuick }: Trial): Promise<readonly Row[]> {
  const names = namesOf('moved', isQuick ? 2 : 5);
  for (const peer of peers)
    for (const name of names) await peer.launch(name, { ...launch, member: evacuated });
  const move = async (peer: Peer, isEvacuated: boolean): Promise<number> => {
    for (const name of names) await peer.waitForAddress(name);
    await delay(restMs);
    const ms = await time(() => peer.setEvacuated(evacuated, isEvacuated));
    // To stop them, or to leave them where they are, would be quicker.
    for (const name of names) {
      const found = await peer.findRunning(name);
      const isRight = found !== undefined && (found !== evacuated) === isEvacuated;
      assert(isRight, `${peer.name}: ${name} runs on ${found ?? 'no member'}`);
    }
    return ms;
  };
  const answers = await takeTurns(peers, namesOf('round', isQuick ? 1 : 3), async (peer) => [
    await move(peer, true),
    await move(peer, false),
  ]);
  await discardEverywhere(peers, names);
  return toRows(['evacuation', 'restore of the member'], answers);
}

async function discardEverywhere(peers: readonly Peer[], names: readonly string[]): Promise<void> {
  await Promise.all(peers.map((peer) => discard(peer, names)));
}
