import { describeInGuest } from '../support/guest/describe-in-guest.ts';

describeInGuest('lvm');
describeInGuest('lvm-member');
// The steps of volumes are those of every driver of disks, which killed-storage-steps.test.ts cuts off without emulation.
describeInGuest('lvm-killed', 'the pool');
