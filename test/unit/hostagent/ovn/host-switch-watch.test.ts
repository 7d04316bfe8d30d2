import assert from 'node:assert/strict';
import { mkdtemp, rm, utimes, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { HostSwitchWatch } from '../../../../src/hostagent/ovn/host-switch-watch.ts';
import { FakeClock } from '../../../support/fake-clock.ts';

describe('hostagent/ovn/host-switch-watch', () => {
  let directory: string;
  let clock: FakeClock;
  let watch: HostSwitchWatch;
  const touch = (agoMs: number): Promise<void> => utimes(directory, 0, (clock.now() - agoMs) / 1_000);

  beforeEach(async () => {
    directory = await mkdtemp(join(tmpdir(), 'switch-'));
    clock = new FakeClock();
    watch = new HostSwitchWatch(clock, directory);
    await touch(3_600_000);
  });
  afterEach(() => rm(directory, { recursive: true, force: true }));

  it('does not wait on a host that has not recently run its own Open vSwitch', async () => {
    assert.equal(await watch.isExpectedBack(), false);
    assert.equal(await new HostSwitchWatch(clock, join(directory, 'missing')).isExpectedBack(), false);
  });

  it("waits two minutes for each restart of the host's Open vSwitch", async () => {
    for (let restart = 0; restart < 2; restart += 1) {
      watch.noteRunning();
      assert.equal(await watch.isExpectedBack(), true);
      await clock.advance(120_000);
      assert.equal(await watch.isExpectedBack(), false);
    }
  });

  it('waits for an Open vSwitch that stopped just before musterd started', async () => {
    await touch(1_000);
    assert.equal(await watch.isExpectedBack(), true);
  });

  it('waits for a crashed Open vSwitch, but ignores one in another network namespace', async () => {
    await writeFile(join(directory, 'ovs-vswitchd.pid'), `${2 ** 22 + 1}\n`); // above the largest pid
    assert.equal(await watch.isExpectedBack(), true);
    await writeFile(join(directory, 'ovs-vswitchd.pid'), `${process.pid}\n`);
    assert.equal(await watch.isExpectedBack(), false);
  });
});
