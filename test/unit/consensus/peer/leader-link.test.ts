import assert from 'node:assert/strict';
import { LeaderLink, type LeaderLinkOptions } from '../../../../src/consensus/peer/leader-link.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('consensus/peer/leader-link: a member that stops, and reaches no leader', () => {
  for (const [what, isElecting, hint, least, most] of [
    ['does not wait when nobody leads', false, undefined, 0, 0],
    ['waits a moment for one that is known', false, '2', 1_000, 1_100],
    ['waits for its successor, which is busy with taking over', true, undefined, 5_000, 5_100],
  ] as const) {
    it(what, async () => {
      const clock = new FakeClock();
      clock.sleep = (ms) => clock.advance(ms);
      // It is never started, and so needs no more.
      const options: Partial<LeaderLinkOptions> = {
        clock,
        tls: { certPem: '', keyPem: '' },
        isLeading: () => false,
        leaderHint: () => hint,
      };
      const link = new LeaderLink(options as LeaderLinkOptions);
      const startMs = clock.monotonicMs();
      assert.equal(await link.leave(isElecting, new AbortController().signal), false);
      const tookMs = clock.monotonicMs() - startMs;
      assert(tookMs >= least && tookMs <= most, `${tookMs} ms`);
    });
  }
});
