import type { Clock } from '../../base/clock.ts';
import { ConsensusError } from '../consensus-error.ts';
import { type DatabaseConnection, isConfigurationBusy } from '../engine/database.ts';

/** The dqlite operations that read and change the Raft configuration. */
export type ConfigurationChanges = Pick<
  DatabaseConnection,
  'addNode' | 'assignRole' | 'cluster' | 'removeNode' | 'transfer'
>;

const timeoutMs = 5_000; // a voter that is being promoted has to catch up first
const pauseMs = 50;

/** Raft allows one configuration change at a time, and rejects concurrent ones. This wrapper retries them instead. */
export function retryConcurrentChanges(database: ConfigurationChanges, clock: Clock): ConfigurationChanges {
  const wait = async (doing: string, signal: AbortSignal, change: () => Promise<void>): Promise<void> => {
    const endMs = clock.monotonicMs() + timeoutMs;
    for (;;) {
      try {
        await change();
        return;
      } catch (error) {
        if (!isConfigurationBusy(error)) throw error;
        if (clock.monotonicMs() >= endMs) {
          throw new ConsensusError('Busy', `${doing} while another member joins, leaves or gets a role`, {
            cause: error,
          });
        }
      }
      await clock.sleep(pauseMs, signal);
    }
  };
  return {
    cluster: (signal) => database.cluster(signal),
    transfer: (id, signal) => database.transfer(id, signal),
    addNode: (id, address, signal) =>
      wait(`adding the node ${id}`, signal, () => database.addNode(id, address, signal)),
    assignRole: (id, role, signal) =>
      wait(`making the node ${id} a ${role}`, signal, () => database.assignRole(id, role, signal)),
    removeNode: (id, signal) =>
      wait(`removing the node ${id}`, signal, () => database.removeNode(id, signal)),
  };
}
