import { cutFile, describePowerCuts, unmountBelow } from '../support/contracts/power-cut-contract.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { describeKilledWorlds } from '../support/guest/killed-world.ts';
import { installZfs } from '../support/guest/zfs-host.ts';

const guest = useGuestHost();
before(() => {
  guest.run('modprobe -a loop dm-mod');
  installZfs(guest);
});

// The guest has no udev that would remove the device nodes.
const closeLvm = 'vgchange -an && rm -f /dev/mapper/muster_* && losetup -D';
for (const [name, driver, settings, close] of [
  ['thin', 'lvm', {}, closeLvm],
  ['thick', 'lvm', { lvm: { provisioning: 'Thick' } }, closeLvm],
  ['datasets', 'zfs', {}, 'zpool export -a'],
  ['zvols', 'zfs', { zfs: { blockMode: true } }, 'zpool export -a'],
] as const) {
  describePowerCuts(`${driver} with ${name}`, () => {
    const world = describeKilledWorlds(guest, { driver, changes: /./, takeStock: () => '' })(
      name,
      settings,
    )();
    return {
      ...world,
      cutPower: () =>
        guest.run(cutFile(world.pool.source, `${unmountBelow(guest.host.places.pools)} && ${close}`)),
    };
  });
}
