import type { LiveReport, LiveWish } from '../../api/link/live-transfer.ts';

/** A machine that is offered to another cluster, and has not been ended for it. */
export interface Offer {
  readonly step: LiveWish['step'];
  /** What this host has said so far. */
  readonly state: LiveReport['state'] | undefined;
  /** It runs here, and nothing but the move wants it stopped. */
  readonly staysUp: boolean;
  /** Frozen, and by no send that may still succeed. */
  readonly isLeftFrozen: boolean;
}

export interface OfferVerdict {
  /** `stop`: as any held instance. */
  readonly action: 'goOn' | 'offer' | 'stop' | 'wait';
  /** To be said, once. */
  readonly failure?: string;
}

export function judgeOffer({ step, state, staysUp, isLeftFrozen }: Offer): OfferVerdict {
  if (state === 'Failed') return { action: staysUp ? 'goOn' : 'stop' };
  if (!staysUp) return { action: 'wait', failure: 'it was stopped during the move' };
  if (step !== 'End' && !isLeftFrozen) return { action: 'offer' };
  const failure =
    'it was resumed on the source: the target did not take over within migration.maxPauseMilliseconds';
  return { action: 'goOn', failure };
}
