import { useGuestHost } from '../support/guest/guest-host.ts';
import { installZfs, zfsOf } from '../support/guest/zfs-host.ts';
import { describeKilledSteps } from '../support/killed-steps-contract.ts';

const guest = useGuestHost();
before(() => installZfs(guest));

describeKilledSteps('zfs', () => {
  const { commands, places } = guest.host;
  return {
    commands,
    openDriver: async (cut) => zfsOf(await guest.reopen(cut)),
    pool: { name: 'cut', uid: 'p1', source: `${places.pools}/cut.img` },
    image: guest.image,
    takeStock: () =>
      guest
        .run(`zfs list -H -t all -o type,muster:name,refquota; find ${places.pools} -maxdepth 3`)
        // Which disk has the snapshot of a clone depends on what was deleted before.
        .replaceAll(/^snapshot.*/gm, 'snapshot')
        .split('\n')
        .toSorted()
        .join(' '),
  };
});
