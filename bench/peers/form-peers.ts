import { takeTurns } from '../kit/take-turns.ts';
import { startLxdDaemons } from '../systems/lxd-daemons.ts';
import { namesOf, type Forming } from '../systems/system.ts';
import { openLxdApiPeer, openLxdPeer } from './lxd-peer.ts';
import { formMuster, MusterPeer } from './muster-peer.ts';
import type { Peer, Row } from './peer.ts';

const memberCount = 3;

/** A second cluster of Muster, so that the same work can use the same names. */
export async function formLxdApiPeer(stack: AsyncDisposableStack): Promise<Peer> {
  const muster = stack.use(new MusterPeer(await formMuster(memberCount, { name: 'blxdapi' })));
  await muster.addPools();
  return openLxdApiPeer(muster);
}

/** Forms each cluster so many times. The last ones stay, until the stack is disposed of. */
export async function formPeers(
  stack: AsyncDisposableStack,
  rounds: number,
): Promise<{ readonly peers: readonly Peer[]; readonly rows: readonly Row[] }> {
  const formers = [
    () => formMuster(memberCount),
    () => startLxdDaemons(memberCount, 'lxd'),
    () => startLxdDaemons(memberCount, 'incus'),
  ] as const;
  const earlier = await takeTurns(formers, namesOf('round', rounds - 1), async (form) => {
    await using cluster = await form();
    return cluster.forming;
  });
  const ours = await formers[0]();
  const muster = stack.use(new MusterPeer(ours));
  const theirs = [stack.use(await formers[1]()), stack.use(await formers[2]())];
  const formings = [ours, ...theirs].map(({ forming }, index) => [...(earlier[index] ?? []), forming]);
  const rowOf = (what: string, pick: (forming: Forming) => number | readonly number[]): Row => ({
    what,
    unit: 'ms',
    samples: formings.map((own) => own.flatMap(pick)),
  });
  await muster.addPools();
  return {
    peers: [muster, ...(await Promise.all(theirs.map((daemons) => openLxdPeer(daemons, muster.endpoint))))],
    rows: [
      rowOf('first member', ({ firstMs }) => firstMs),
      rowOf('join', ({ joinsMs }) => joinsMs),
      rowOf('three members from nothing', ({ firstMs, joinsMs, votersMs }) =>
        joinsMs.reduce((sum, ms) => sum + ms, firstMs + votersMs),
      ),
    ],
  };
}
