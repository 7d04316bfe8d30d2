import assert from 'node:assert/strict';
import { silentLogger } from '../../../src/base/logger.ts';
import type { ControllerTools } from '../../../src/controllers/controller.ts';
import { ReachabilityMonitor, type MemberProbe } from '../../../src/controllers/reachability.ts';
import type { ClusterView } from '../../../src/controllers/views/cluster-view.ts';
import { buildMember, neverAborted } from '../../support/build-objects.ts';
import { FakeClock } from '../../support/fake-clock.ts';

interface Network {
  /** Whether a connection fails. `a` leads. */
  readonly drops: (from: string, to: string, atMs: number) => boolean;
  readonly isSilent?: (name: string, atMs: number) => boolean;
  readonly names?: string;
  readonly areHelpersOld?: boolean;
  /** These members are joining. */
  readonly newNames?: string;
}

/** Runs two minutes. Returns each member's successive verdicts, and the number of connections. */
async function observe({
  drops,
  isSilent = () => false,
  names = 'abc',
  areHelpersOld = false,
  newNames = '',
}: Network) {
  const clock = new FakeClock(0);
  const members = Array.from(names, (name) => ({
    ...buildMember(name),
    ...(newNames.includes(name) && { status: {} }),
  }));
  let connections = 0;
  const connect = (from: string, to: string): string | undefined => {
    connections += 1;
    return drops(from, to, clock.now()) ? 'refused' : undefined;
  };
  const probe: MemberProbe = {
    connect: (target) => Promise.resolve(connect('a', target)),
    ask(from, target) {
      if (connect('a', from) !== undefined) return Promise.resolve('unanswered');
      return Promise.resolve(
        areHelpersOld && target !== 'a' ? 'abstained' : { from, problem: connect(from, target) },
      );
    },
  };
  const view = {
    informers: { members: { list: () => members } },
    database: {
      nodes: () => members,
      silenceOf: (name: string) => ({ isHeard: true, ms: isSilent(name, clock.now()) ? 9_000 : 0 }),
    },
  } as unknown as ClusterView; // the monitor reads nothing else
  const tools = { clock, random: () => 0, logger: silentLogger } as unknown as ControllerTools; // it writes nothing
  const monitor = new ReachabilityMonitor(
    view,
    { probe, departures: { names: new Set() }, memberName: 'a' },
    tools,
  );
  const seen = Array.from(names, (): string[] => []);
  while (clock.now() < 120_000) {
    for (const [index, member] of members.entries()) {
      await monitor.probeNow(member, neverAborted);
      const reason = monitor.reachabilityOf(member.metadata.name)?.reason;
      if (reason !== undefined && reason !== seen[index]?.at(-1)) seen[index]?.push(reason);
    }
    await clock.advance(2_500);
  }
  return { verdicts: seen.map((reasons) => reasons.join('>')).join(' '), connections };
}

describe('controllers/reachability', () => {
  const closed = (name: string) => (_from: string, to: string) => to === name;
  const cases: readonly (readonly [string, Network, string])[] = [
    ['finds a closed port', { drops: closed('c') }, 'Reachable Reachable Unreachable'],
    [
      'finds it beside members of 0.5.0',
      { drops: closed('c'), areHelpersOld: true },
      'Reachable Reachable Unreachable',
    ],
    ['finds it in a cluster of two', { drops: closed('b'), names: 'ab' }, 'Reachable Unreachable'],
    ["finds the leader's own closed port", { drops: closed('a') }, 'Unreachable Reachable Reachable'],
    [
      'follows a port that closes and opens',
      { drops: (_from, to, atMs) => to === 'c' && atMs > 10_000 && atMs < 60_000 },
      'Reachable Reachable Reachable>Unreachable>Reachable',
    ],
    [
      'does not let a joining host with a closed port excuse another',
      {
        drops: (_from, to) => to !== 'a',
        isSilent: (name, atMs) => name === 'c' && atMs < 30_000,
        newNames: 'c',
      },
      'Reachable Unreachable Unreachable',
    ],
    [
      'does not clear the leader while no other member answers',
      { drops: (_from, to, atMs) => to === 'a' || atMs > 30_000, names: 'ab' },
      'Unreachable Reachable>Unreachable',
    ],
    [
      'blames no member if the leader reaches none',
      { drops: (from) => from === 'a' },
      'Reachable Disputed Disputed',
    ],
    [
      'does not blame a member that another can reach',
      { drops: (from, to) => from === 'a' && to === 'c' },
      'Reachable Reachable Disputed',
    ],
    [
      'ignores a restart',
      {
        drops: (_from, to, atMs) => to === 'c' && atMs >= 30_000 && atMs < 50_000,
        isSilent: (name, atMs) => name === 'c' && atMs > 33_000 && atMs < 50_000,
      },
      'Reachable Reachable Reachable',
    ],
  ];
  for (const [name, network, want] of cases)
    it(name, async () => assert.equal((await observe(network)).verdicts, want));

  it('opens six connections a minute in an idle cluster of three', async () => {
    assert.equal((await observe({ drops: () => false })).connections, 12);
  });
});
