import type { PoolSettings } from '../../src/hostagent/storage/driver.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { installZfs, zfsOf } from '../support/guest/zfs-host.ts';
import { describeKilledGrowth } from '../support/killed-growth-contract.ts';
import type { KilledWorld } from '../support/killed-member.ts';
import { describeKilledSteps } from '../support/killed-steps-contract.ts';

const guest = useGuestHost();
before(() => installZfs(guest));

// Mounting, formatting and unpacking are cut off without emulation, by test/long/killed-storage-steps.test.ts.
const changes =
  /\b(zfs|zpool) (create|clone|snapshot|set|promote|destroy|send|receive|online)|^(sh|rm) .*\.img/s;

const open =
  (name: string, settings: PoolSettings = {}) =>
  (): KilledWorld => {
    const { commands, places } = guest.host;
    return {
      commands,
      openDriver: async (cut) => zfsOf(await guest.reopen(cut)),
      pool: {
        name,
        uid: name,
        source: `${places.pools}/${name}.img`,
        settings: { volumeSize: '48MiB', ...settings },
      },
      isStep: (line) => changes.test(line),
      image: guest.smallImage,
      takeStock: () =>
        guest
          .run(`zfs list -H -t all -o type,muster:name,refquota,volsize; find ${places.pools} -maxdepth 3`)
          // Which disk has the snapshot of a clone depends on what was deleted before.
          .replaceAll(/^snapshot.*/gm, 'snapshot')
          .split('\n')
          .toSorted()
          .join(' '),
    };
  };

describeKilledSteps('zfs', open('datasets'));
describeKilledGrowth('zfs', open('grown'));
// All else is as with datasets.
describeKilledSteps('zvols', open('zvols', { zfs: { blockMode: true } }), {
  only: /new image|shrinking|growing/,
});
