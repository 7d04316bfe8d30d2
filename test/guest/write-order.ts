import { useGuestHost } from '../support/guest/guest-host.ts';
import { useGuestMember } from '../support/guest/guest-member.ts';
import { checkWriteOrder } from '../support/workloads/write-order.ts';

const { muster, runWords } = useGuestMember(useGuestHost());

describe('a multi-disk snapshot keeps the order of writes across two disks', () => {
  it('on thin and thick LVM', () => {
    muster('storage create thin lvm size=1GiB volume.size=64MiB');
    muster('storage create thick lvm size=1GiB volume.size=64MiB lvm.use_thinpool=false');
    return checkWriteOrder(runWords, { name: 'lvm', init: 'busybox', rootPool: 'thin', volumePool: 'thick' });
  });
});
