import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { applicationFile } from '../../../src/api/instance/application.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { findLaunchConfig } from '../../../src/hostagent/instance/lxc/application/prepare-launch.ts';

describe("host: the application config file on a container's root disk", () => {
  let rootfs: string;
  let commands: CommandBroker;
  const file = (): string => join(rootfs, applicationFile);
  const find = () => {
    const spec = { name: 'a', uid: '', epoch: 0, hostname: 'a', environment: {}, limits: {}, devices: [] };
    return findLaunchConfig(commands, { ...spec, rootfs }, AbortSignal.timeout(20_000));
  };

  beforeEach(() => {
    rootfs = mkdtempSync(join(tmpdir(), 'muster-rootfs-'));
    commands = createCommandBroker(silentLogger);
  });
  afterEach(() => {
    commands.close();
    rmSync(rootfs, { recursive: true });
  });

  it('is absent for a system container', async () => assert.equal(await find(), undefined));

  it('is read from a regular file, and never through a symlink', async () => {
    writeFileSync(join(rootfs, 'other'), '{"Cmd":["serve"]}');
    symlinkSync(join(rootfs, 'other'), file());
    await assert.rejects(find(), /symbolic links/);
    rmSync(file());
    writeFileSync(file(), '{"Cmd":["serve"]}');
    assert.deepEqual((await find())?.words, ['serve']);
  });

  it('is never read from a device', async () => {
    execFileSync('mknod', [file(), 'c', '1', '5']);
    await assert.rejects(find(), /Permission denied/);
  });

  it('does not block on a pipe, and is read only up to a limit', async () => {
    execFileSync('mkfifo', [file()]);
    await assert.rejects(find(), /damaged/);
    rmSync(file());
    writeFileSync(file(), '');
    truncateSync(file(), 2 ** 40);
    await assert.rejects(find(), /damaged/);
  });
});
