import { describeJoinedBridge } from '../support/contracts/joined-bridge-contract.ts';
import { useGuestHost } from '../support/guest/guest-host.ts';

const guest = useGuestHost();

for (const underlay of ['192.0.2.', '2001:db8::'])
  describeJoinedBridge(() => guest.host.commands, 'gre', underlay);
