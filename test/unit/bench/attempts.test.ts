import assert from 'node:assert/strict';
import { Attempts } from '../../../bench/peers/attempts.ts';
import type { Peer, Row } from '../../../bench/peers/peer.ts';

/** Has one member, whose daemon a part has killed. */
function buildPeer(name: string, revive: () => Promise<void>): Peer {
  const findDaemon = () => Promise.reject(new Error('no daemon runs'));
  return {
    name,
    members: [{}],
    findDaemon,
    revive,
    waitForLeader: () => Promise.resolve(),
  } as unknown as Peer; // all that is called
}

describe('bench/peers: a benchmark stage that fails', () => {
  it('prints its cause before the failures of its clean-up', async () => {
    const lines: string[] = [];
    await new Attempts((line) => lines.push(line)).run('leader', async () => {
      await using stack = new AsyncDisposableStack();
      stack.defer(() => Promise.reject(new Error('second clean-up')));
      stack.defer(() => Promise.reject(new Error('first clean-up')));
      throw new Error('no leader', { cause: new Error('connection refused') });
    });
    const text = lines.join('\n');
    assert.match(
      text,
      /"leader" failed\.\nError: no leader.*connection refused.*first clean-up.*second clean-up/s,
    );
    assert.doesNotMatch(text, /suppressed/);
  });

  it('skips a compared system that did not recover in later stages, and keeps the table columns', async () => {
    const peers = [
      buildPeer('Muster', () => Promise.resolve()),
      buildPeer('LXD', () => Promise.reject(new Error('it exits at once'))),
      buildPeer('Incus', () => Promise.resolve()),
    ];
    const attempts = new Attempts(() => undefined);
    assert.deepEqual(
      await attempts.measure('leader', peers, () => Promise.reject(new Error('no leader'))),
      [],
    );
    const rows = await attempts.measure('list', peers, (present) =>
      Promise.resolve<Row[]>([
        { what: 'list', unit: 'ms', samples: present.map(({ name }) => [name.length]) },
      ]),
    );
    assert.deepEqual(rows[0]?.samples, [[6], [], [5]]);
    assert.deepEqual(attempts.problems, [
      'The part "leader" failed.',
      'LXD did not come back after "leader", and is left out of the later parts.',
    ]);
  });
});
