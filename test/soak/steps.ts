import { setTimeout as delay } from 'node:timers/promises';

import type { Random } from '../proof/random.ts';
import type { Guest } from './guest.ts';
import { memberCount } from './stage.ts';

type Step = (guest: Guest, random: Random) => Promise<void>;

const pickMember = (random: Random): string => `n${random.between(1, memberCount)}`;

/** What people do to an instance. Each finds it running, and leaves it so. */
export const steps: Readonly<Record<string, Step>> = {
  rest: (_guest, random) => delay(random.between(10_000, 40_000)),

  async restart(guest) {
    await guest.change({ running: false });
    await guest.change({ running: true });
  },

  async freeze(guest) {
    await guest.change({ frozen: true });
    await guest.change({ frozen: false });
  },

  async move(guest, random) {
    const member = pickMember(random);
    await guest.change({ placement: { member } }, (status) => status.member === member);
    await guest.change({ placement: null });
  },

  /** Each wish comes while the one before it may be half fulfilled. */
  async waver(guest, random) {
    for (let count = 0; count < 3; count += 1) {
      await guest.desired(
        random.pick([{ placement: { member: pickMember(random) } }, { running: random.next() < 0.5 }]),
      );
      await delay(random.between(0, 2_000));
    }
    await guest.change({ placement: null, running: true });
  },

  snapshot: (guest) => guest.takeSnapshot(),

  async restore(guest) {
    await guest.takeSnapshot();
    await guest.write();
    await guest.restoreAndDeleteSnapshot();
  },
};
