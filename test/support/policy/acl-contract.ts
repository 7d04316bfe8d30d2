import assert from 'node:assert/strict';
import { aclScenes, type AclCase, type PredictedOutcome } from './acl-cases.ts';
import { cast, outside, type PolicyObjects } from './cast.ts';

/** A network with the cast on it. */
export interface AclBench {
  /** In the place of all that was applied before. It may come into force a little later. */
  apply(objects: PolicyObjects): Promise<void>;
  /** Several run at a time. `startProber` does it on real networks. */
  probe(one: AclCase, address: string): Promise<PredictedOutcome | 'leaked'>;
}

/** Declares a test for each case of the table. All cases of a scene have to hold in one and the same round. */
export function describeAclCases(bench: () => AclBench, settleMs = 20_000): void {
  for (const scene of aclScenes) {
    describe(scene.name, () => {
      let fates: readonly string[] = [];
      const isRight = (): boolean => scene.cases.every(({ want }, index) => fates[index] === want);
      before(async () => {
        await bench().apply(scene);
        const untilMs = performance.now() + settleMs;
        do fates = await Promise.all(scene.cases.map((one) => bench().probe(one, addressOf(one))));
        while (!isRight() && performance.now() < untilMs);
      });
      for (const [index, { from, to, protocol, port, family, want }] of scene.cases.entries()) {
        it(`${from} to ${to}, ${protocol}${port === 0 ? '' : ` ${port}`} over IPv${family}: ${want}`, () => {
          assert.equal(fates[index], want);
        });
      }
    });
  }
}

export function addressOf({ to, family }: Pick<AclCase, 'family' | 'to'>): string {
  return (to === 'outside' ? outside : cast[to])[`ipv${family}`];
}
