import { describeInGuest } from '../support/guest/describe-in-guest.ts';

describeInGuest('lvm');
describeInGuest('lvm-killed');
describeInGuest('full-pool');
