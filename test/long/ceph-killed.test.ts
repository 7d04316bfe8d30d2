import { useCephHosts } from '../support/ceph-hosts.ts';
import { describeKilledSteps } from '../support/killed-steps-contract.ts';

// The names of all images and their snapshots, and how many are kept for their clones.
const stockScript = `
export CEPH_CONF=$0
rados lspools | grep -e cut -e muster || exit 0
rbd ls --long "$1" | cut -d ' ' -f 1; rbd trash ls --all "$1" | wc -l`;

const callsCeph = /^(ceph|rados|rbd|truncate) |losetup/;
const onlyLooks = / (ls|info|stat|status|image-meta get) /;
// The others repeat these calls to Ceph, in an order that is cut on cheaper disks.
const only = /^(making|taking|restoring|renaming|deleting (a snapshot|the))/;

describe('long: the driver ceph, cut off', function () {
  this.timeout(20 * 60_000);
  const { describeKilled, open } = useCephHosts('ceph', 'cut');
  const world = describeKilled(stockScript, ({ pool }) => `cut/muster-${pool.uid}`);

  // Else it waits 30 s for each tool that was killed.
  before(async () => {
    await open().ceph.run('ceph', 'config', 'set', 'client', 'objecter_tick_interval', '1');
    await open().ceph.run('ceph', 'config', 'set', 'osd', 'osd_client_watch_timeout', '4');
  });

  describeKilledSteps(
    'ceph',
    () => ({
      ...world(),
      isStep: (line) => callsCeph.test(line) && !onlyLooks.test(line),
    }),
    { hasSizes: false, only },
  );
});
