import { describeInGuest } from '../../support/guest/describe-in-guest.ts';

// With one CPU, the kernel's datapath of Open vSwitch 3.1 loses every packet that it has to ask about.
describeInGuest('ovn', undefined, 2);
