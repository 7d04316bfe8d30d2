import { describeKilledGrowth } from '../support/contracts/killed-growth-contract.ts';
import { describeKilledSteps } from '../support/contracts/killed-steps-contract.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { describeKilledWorlds } from '../support/guest/killed-world.ts';
import { installZfs } from '../support/guest/zfs-host.ts';

const guest = useGuestHost();
before(() => installZfs(guest));

const open = describeKilledWorlds(guest, {
  driver: 'zfs',
  changes: /\b(zfs|zpool) (create|clone|snapshot|set|promote|destroy|send|receive|online)|^(sh|rm) .*\.img/s,
  takeStock: (listDirectories) =>
    guest
      .run(`zfs list -H -t all -o type,muster:name,refquota,volsize; ${listDirectories}`)
      // Which disk has the snapshot of a clone depends on what was deleted before.
      .replaceAll(/^snapshot.*/gm, 'snapshot')
      .split('\n')
      .toSorted()
      .join(' '),
});

describeKilledSteps('zfs', open('datasets'));
describeKilledGrowth('zfs', open('grown'));
// All else is as with datasets.
describeKilledSteps('zvols', open('zvols', { zfs: { blockMode: true } }), {
  only: /new image|shrinking|growing/,
});
