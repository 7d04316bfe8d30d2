import assert from 'node:assert/strict';
import { lstat, mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { CommandRunner } from '../../../src/hostagent/exec/command.ts';
import { inJail } from '../../../src/hostagent/exec/jail.ts';
import { createSessionRunner } from '../../../src/hostagent/exec/session-runner.ts';
import { defaultPrivilegeLimit } from '../../../src/hostagent/storage/content/tree-rights.ts';
import { unpackImage } from '../../../src/hostagent/storage/content/unpack-image.ts';
import { createPoolFiles } from '../../../src/hostagent/storage/pool-files.ts';
import { neverAborted } from '../../support/build-objects.ts';
import { eventually } from '../../support/eventually.ts';

const ids = { base: 1_065_536, count: 65_536 };
const changeTap = `
my $request = pack 'a16 S H12 x16', 'tap', 1, '00163e000001';
print 'address: ', syscall(16, 102, 0x8924, $request) < 0 ? $! : 'changed', "\\n";
print 'persistence: ', syscall(16, 102, 0x400454cb, 1) < 0 ? $! : 'changed', "\\n";`;

/** The attacker's program runs in the place of the one that he has taken over. */
describe('host: hostagent: the jail of a virtual machine', () => {
  let work = '';
  let directory = '';

  beforeEach(async () => {
    work = await mkdtemp(join(tmpdir(), 'muster-jail-'));
    await mkdir((directory = join(work, 'volume')));
  });
  afterEach(() => rm(work, { recursive: true }));

  it('lets QEMU neither change the MAC address of its tap device nor make the device persistent', async () => {
    const jail = { directory, ids, storedAs: ids.base };
    const { program, args } = inJail(
      jail,
      ['perl', '-e', changeTap],
      [`--home=${work}`, '--tap=tap'],
      'start',
    );
    await runCommand('unshare', ['--net', program, ...args]);
    await eventually('its attempts', 10_000, async () => {
      const said = await readFile(join(work, 'qemu.log'), 'utf8');
      assert.equal(said, 'address: Operation not permitted\npersistence: Operation not permitted\n');
    });
  });

  it('does not let qemu-img create a symlink where root mounts the volume', async () => {
    using cleanUp = new DisposableStack();
    const broker = cleanUp.adopt(createCommandBroker(silentLogger), (made) => made.close());
    const attack = ['sh', '-c', 'rmdir rootfs; ln -s /etc rootfs; touch rootfs.done'];
    const commands: CommandRunner = {
      run({ args, ...command }, signal) {
        const at = args.indexOf('qemu-img');
        return broker.run({ ...command, args: at < 0 ? args : [...args.slice(0, at), ...attack] }, signal);
      },
    };
    const image = { path: join(work, 'image'), compression: 'disk' } as const;
    await writeFile(image.path, Buffer.alloc(512, '55aa', 'hex'));
    const sessions = createSessionRunner(broker, work);
    const tools = { commands, sessions, files: createPoolFiles(broker), clock: systemClock };
    await unpackImage(
      tools,
      image,
      { directory, ids, storedAs: ids.base, allowance: defaultPrivilegeLimit },
      () => undefined,
      neverAborted,
    );
    assert((await lstat(join(directory, 'rootfs'))).isDirectory());
    await lstat(join(directory, 'rootfs', 'rootfs.done'));
  });
});
