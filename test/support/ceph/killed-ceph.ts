import { exhaustMap, interval, retry, type Subscription } from 'rxjs';
import { useCephHosts } from './ceph-hosts.ts';
import { describeKilledSteps } from '../contracts/killed-steps-contract.ts';

// The names of all images and their snapshots, and those in the trash that no clone needs. Each resizing adds one that is needed.
const stockScript = `
export CEPH_CONF=$0
rados lspools | grep -e cut -e muster || exit 0
rbd ls --long "$1" | cut -d ' ' -f 1
trash=$(rbd trash ls --all "$1" | cut -d ' ' -f 1)
[ -n "$trash" ] || exit 0
parents=$(
  for name in $(rbd ls "$1"); do rbd info "$1/$name"; done
  for id in $trash; do rbd info --pool "\${1%/*}" --namespace "\${1#*/}" --image-id "$id"; done
)
for id in $trash; do
  echo "$parents" | grep -q "parent: .*(trash $id)" || echo "$id has no clone"
done`;

const callsCeph = /^(ceph|rados|rbd|truncate) |losetup/;
const onlyLooks = / (ls|info|stat|status|image-meta get) /;

/** Kills the driver during the matching operations, on a Ceph of its own. All operations in one file would take an hour. */
export function describeKilledCeph(name: string, operations: RegExp): void {
  describe(`long: the ceph driver, killed while ${operations.source}`, function () {
    // A transfer is cut some hundred times, and Ceph must notice each killed client.
    this.timeout(60 * 60_000);
    const { describeKilled, open } = useCephHosts('ceph', name);
    const world = describeKilled(stockScript, ({ pool }) => `cut/muster-${pool.uid}`);

    // Else it waits 30 s for each tool that was killed.
    before(async () => {
      await open().ceph.run('ceph', 'config', 'set', 'client', 'objecter_tick_interval', '1');
      await open().ceph.run('ceph', 'config', 'set', 'osd', 'osd_client_watch_timeout', '4');
    });

    // Ceph's bug 58120: a client that is killed as it begins to watch stays a watcher for as long as the OSD has the object in memory.
    let dropping: Subscription | undefined;
    before(async () => {
      const drop = () => open().ceph.run('ceph', 'tell', 'osd.0', 'cache', 'drop');
      await drop();
      dropping = interval(15_000).pipe(exhaustMap(drop), retry()).subscribe();
    });
    after(() => dropping?.unsubscribe());

    describeKilledSteps(
      'ceph',
      () => ({
        ...world(),
        isStep: (line) => callsCeph.test(line) && !onlyLooks.test(line),
      }),
      { only: new RegExp(`${operations.source}|deleting the pool`) },
    );
  });
}
