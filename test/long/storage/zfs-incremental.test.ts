import { describeInGuest } from '../../support/guest/describe-in-guest.ts';

describeInGuest('zfs-incremental');
