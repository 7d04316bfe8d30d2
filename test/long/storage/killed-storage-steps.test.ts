import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import { describeKilledSteps } from '../../support/contracts/killed-steps-contract.ts';
import { createLoopDriver } from '../../support/host/loop-driver.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

describe('long: storage drivers killed during an operation', function () {
  // A transfer is cut some hundred times.
  this.timeout(10 * 60_000);
  let test: TestHost;
  let broker: CommandBroker;
  let host: Host;
  const openHost = (commands: CommandRunner): Promise<Host> =>
    createHost({ commands, clock: systemClock, dataDir: test.dataDir });

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('killed');
    host = await openHost(broker);
  });
  after(() => {
    broker.close();
    test.dispose();
  });

  for (const name of ['dir', 'btrfs'] as const) {
    const uid = crypto.randomUUID();
    const stock =
      'find "$0" -maxdepth 3 | sort; cat /proc/mounts /sys/block/loop*/loop/backing_file 2>&1 | grep -cF "$0" || :';
    describeKilledSteps(
      name,
      () => ({
        commands: broker,
        openDriver: async (commands) => (await openHost(commands)).storage[name],
        pool: { name, uid, source: host.storage[name].defaultSource(host.places.pools, name) },
        image: { path: test.image, compression: 'xz' },
        takeStock: () => test.run('sh', '-c', stock, host.places.pools),
      }),
      { hasSizes: name !== 'dir' },
    );
  }

  describeKilledSteps('the driver of disks', () => ({
    commands: broker,
    // These change nothing that the next run could see.
    isStep: (line) => !/^(stat|sync|dumpe2fs|blockdev) /.test(line),
    openDriver: (commands) => createLoopDriver({ commands, places: host.places }),
    pool: {
      name: 'disks',
      uid: 'p1',
      source: `${host.places.pools}/files`,
      settings: { volumeSize: '48MiB' },
    },
    image: { path: test.image, compression: 'xz' },
    takeStock: () =>
      test.run(
        'sh',
        '-c',
        'find "$0" -maxdepth 3 -type f -printf "%p %s\\n" -o -print | sort; losetup | grep -cF "$0" || :',
        host.places.pools,
      ),
  }));
});
