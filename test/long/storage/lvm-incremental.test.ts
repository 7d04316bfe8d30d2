import { describeInGuest } from '../../support/guest/describe-in-guest.ts';

describeInGuest('lvm-incremental');
