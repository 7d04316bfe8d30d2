import assert from 'node:assert/strict';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { describeKilledSteps } from '../support/killed-steps-contract.ts';

const guest = useGuestHost();
before(() => guest.run('modprobe -a loop dm-mod'));

describeKilledSteps('lvm', () => {
  const { commands, places } = guest.host;
  return {
    commands,
    openDriver: async (cut) => (await guest.reopen(cut)).storage.lvm ?? assert.fail(),
    pool: { name: 'cut', uid: 'p1', source: `${places.pools}/cut.img`, settings: { volumeSize: '48MiB' } },
    image: guest.image,
    takeStock: () =>
      guest.run(
        `lvs -o lv_tags,lv_size,lv_attr -O lv_tags; losetup -O BACK-FILE; find ${places.pools} -maxdepth 3 | sort`,
      ),
  };
});
