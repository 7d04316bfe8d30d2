import type { StorageDriver } from '../../../src/hostagent/storage/driver.ts';
import { toSnapshotCall } from '../../../src/hostagent/storage/transfer/volume-transfer.ts';
import { useCephHosts } from '../../support/ceph/ceph-hosts.ts';
import { describeKilledSteps } from '../../support/contracts/killed-steps-contract.ts';

// All files with where their links lead, and the snapshots that Ceph has.
const stockScript = `
ls "$1"
{ find "$1"/cut/files -printf '%p %l\\n'; ls "$1"/cut/snapshots/cut/instances/*[0-9]/.snap; } 2>/dev/null | sort`;

const onlyLooks = /^(cat|ls|stat|\S+ look) /;

/** Only snapshots leave CephFS, so one stands for the volume, as it does in a copy. */
const sendingSnapshot = (driver: StorageDriver): StorageDriver => ({
  ...driver,
  send: (pool, sending, signal) =>
    driver.send(pool, { ...sending, call: toSnapshotCall(sending.call, 'first') }, signal),
});

describe('long: the cephfs driver, killed during an operation', function () {
  // Ceph waits a minute for each client that was killed.
  this.timeout(10 * 60_000);
  const { describeKilled } = useCephHosts('cephfs', 'cutfs');
  const world = describeKilled(stockScript, ({ host }) => host.places.pools);

  describeKilledSteps('cephfs', () => ({
    ...world(),
    openDriver: async (commands) => sendingSnapshot(await world().openDriver(commands)),
    isStep: (line) => !onlyLooks.test(line),
  }));
});
