import type { PublicRotationState } from '../../api/cluster/authority.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Clock } from '../../base/clock.ts';
import type { PeerDirectory } from '../../consensus/membership/membership.ts';
import type { CaRotationControl } from '../../reconcilers/cluster/ca-rotation.ts';
import { rotationWithoutKeys } from './rotation-record.ts';
import type { StoredRotation } from './stored-rotation.ts';

export interface CaRotationControlDeps {
  readonly peers: Pick<PeerDirectory, 'list'>;
  readonly term: number;
  readonly clock: Pick<Clock, 'now'>;
}

/** Lets the controllers of one term read and advance the CA rotation, without access to the keys. */
export function createCaRotationControl(
  record: StoredRotation,
  { peers, term, clock }: CaRotationControlDeps,
): CaRotationControl {
  const held: { revision: number; view?: PublicRotationState | undefined } = { revision: 0 };
  return {
    exchange() {
      const { revision, exchange } = record.read();
      // Cache by revision: the controllers poll every second, and parsing a certificate is expensive.
      if (held.revision !== revision) {
        held.view = exchange === undefined ? undefined : rotationWithoutKeys(exchange);
        held.revision = revision;
      }
      return held.view;
    },
    memberNames: () => peers.list().map(({ name }) => name),
    async advanceRotation(from, move, signal) {
      const { revision, exchange } = record.read();
      if (exchange === undefined) return;
      const { step, id, endsAt } = rotationWithoutKeys(exchange);
      if (step !== from.step || id !== from.id || endsAt !== from.endsAt) return;
      const { keys: _keys, ...withoutKeys } = exchange;
      const next =
        move === 'finish'
          ? { ...withoutKeys, finishedAt: formatTimestamp(clock.now()) }
          : { ...exchange, step: move };
      await record.write(next, { revision, term }, signal);
    },
    subscribe: (changed) => record.subscribe(changed),
  };
}
