import type { Instance } from '../../api/generated/instance.ts';
import { enterPhase } from '../../api/placement/move-phases.ts';
import type { Move } from '../../api/placement/move.ts';
import { locateCopy } from '../../api/healing/standby.ts';
import { formatTimestamp } from '../../api/formats/timestamp.ts';
import type { Draft } from '../draft.ts';
import { exchangeDisks } from '../instance/pool-change.ts';
import type { MoveDeps } from './move-deps.ts';

export function handOver({ status }: Draft<Instance>, current: Move, deps: MoveDeps): void {
  const { to } = current;
  // In a live move the source never reports a stop, so the conditions that `findArrival` reads are reset here.
  if (current.live === true)
    status.conditions = status.conditions?.map((known) =>
      ['Ready', 'Running', 'Serving'].includes(known.type)
        ? {
            ...known,
            status: 'False',
            reason: 'Moving',
            message: `moving live to member ${to}`,
            lastTransitionTime: formatTimestamp(deps.nowMs()),
          }
        : known,
    );
  // Healing has turned that standby copy into the instance's disk. After the move, its record would look like a valid
  // copy on another member.
  if (locateCopy(status.standby)?.member === status.member) delete status.standby;
  if (current.pool !== undefined) exchangeDisks(status, to, current.pool);
  status.member = to;
  status.epoch = (status.epoch ?? 0) + 1;
  if (status.runLease !== undefined) status.runLease = { epoch: status.epoch, unclaimed: true };
  status.move = {
    ...enterPhase('controller', current, 'Starting'),
    handedOverAt: formatTimestamp(deps.nowMs()),
  };
}
