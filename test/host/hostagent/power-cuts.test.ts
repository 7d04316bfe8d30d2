import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { type CommandBroker, createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost } from '../../../src/hostagent/host/host.ts';
import {
  type PowerCutWorld,
  cutFile,
  describePowerCuts,
  unmountBelow,
} from '../../support/contracts/power-cut-contract.ts';
import { type TestHost, createTestHost } from '../../support/host/test-host.ts';
describe('host: hostagent: power cuts', () => {
  let test: TestHost;
  let commands: CommandBroker;
  before(async () => {
    commands = createCommandBroker(silentLogger);
    test = await createTestHost('cuts');
  });
  after(() => {
    commands.close();
    sh(unmountBelow(test.dataDir));
    test.dispose();
  });
  const sh = (script: string) => execFileSync('sh', ['-ec', script], { cwd: test.dataDir });
  const open = (name: 'btrfs' | 'dir', source: string, cut: string): PowerCutWorld => ({
    commands,
    image: { path: test.image, compression: 'xz' },
    openDriver: async () =>
      (await createHost({ commands, clock: systemClock, dataDir: test.dataDir })).storage[name],
    pool: {
      name,
      uid: crypto.randomUUID(),
      source: join(test.dataDir, source),
      settings: { dir: { optionalQuotas: true } },
    },
    cutPower: () => sh(cut),
  });

  describePowerCuts('dir', () => {
    const mount = 'mount -o loop disk.img disk';
    sh(`mkdir disk; mkfs.ext4 -q disk.img 256M; ${mount}`);
    return open('dir', 'disk/pool', `${cutFile('disk.img', 'umount disk')} && ${mount}`);
  });
  describePowerCuts('btrfs', () =>
    open('btrfs', 'pools/btrfs.img', cutFile('pools/btrfs.img', 'umount pools/btrfs')),
  );
});
