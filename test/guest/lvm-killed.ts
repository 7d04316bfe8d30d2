import { describeKilledGrowth } from '../support/contracts/killed-growth-contract.ts';
import { describeKilledSteps } from '../support/contracts/killed-steps-contract.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';
import { describeKilledWorlds } from '../support/guest/killed-world.ts';

const guest = useGuestHost();
// Each of some thousand commands would search all disks, and set up and lock many megabytes.
const frugal = `
devices { global_filter = ["a|^/dev/loop|", "r|.*|"] scan_lvs = 0 md_component_detection = 0 multipath_component_detection = 0 }
global { use_aio = 0 io_memory_size = 4096 }
activation { reserved_memory = 0 reserved_stack = 0 mlock_filter = ["/"] monitoring = 0 }
backup { backup = 0 }`;
before(() => guest.run(`modprobe -a loop dm-mod; echo '${frugal}' >/etc/lvm/lvmlocal.conf`));

const open = describeKilledWorlds(guest, {
  driver: 'lvm',
  changes: /setsid|losetup|truncate|e2image/,
  takeStock: (listDirectories) =>
    guest.run(`lvs -o lv_tags,lv_size,lv_attr -O lv_tags; losetup -O BACK-FILE; ${listDirectories}`),
});

describeKilledSteps('thin lvm', open('thin'));
describeKilledGrowth('thin lvm', open('grown'));
// All else is as in a thin pool.
describeKilledSteps('thick lvm', open('thick', { lvm: { provisioning: 'Thick' } }), {
  only: /taking a snapshot/,
});
