import type { LiveTransferReport, LiveTransferRequest } from '../../api/link/live-transfer.ts';

/** The state of a VM that is offered to another cluster for a live move, and has not been terminated here yet. */
export interface LiveMoveOffer {
  readonly step: LiveTransferRequest['step'];
  /** The state that this host has reported so far. */
  readonly state: LiveTransferReport['state'] | undefined;
  /** The VM runs here, and only the move requires it to stop. */
  readonly staysUp: boolean;
  /** The VM is paused, and no migration in progress can still succeed. */
  readonly isLeftFrozen: boolean;
}

export interface LiveMoveOfferVerdict {
  /** `stop` stops the VM like any other instance that is on hold. */
  readonly action: 'goOn' | 'offer' | 'stop' | 'wait';
  /** A failure to report once. */
  readonly failure?: string;
}

export function evaluateLiveMoveOffer({
  step,
  state,
  staysUp,
  isLeftFrozen,
}: LiveMoveOffer): LiveMoveOfferVerdict {
  if (state === 'Failed') return { action: staysUp ? 'goOn' : 'stop' };
  if (!staysUp) return { action: 'wait', failure: 'it was stopped during the move' };
  if (step !== 'End' && !isLeftFrozen) return { action: 'offer' };
  const failure =
    'it was resumed on the source: the target did not take over within migration.maxPauseMilliseconds';
  return { action: 'goOn', failure };
}
