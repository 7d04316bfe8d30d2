import type { MemberProbe } from '../../../src/controllers/reachability.ts';

/** For members without sockets, which all reach each other. */
export const connectedProbe: MemberProbe = {
  connect: () => Promise.resolve(undefined),
  ask: (from) => Promise.resolve({ from }),
};
