import assert from 'node:assert/strict';
import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { systemClock } from '../../../src/base/clock.ts';
import { ProcessWatch } from '../../../src/hostagent/exec/process-watch.ts';
import { neverAborted } from '../../support/build-objects.ts';

describe('hostagent/exec/process-watch', () => {
  const started: ChildProcess[] = [];
  afterEach(() => {
    for (const child of started.splice(0)) child.kill('SIGKILL');
  });

  /** A process with a network namespace of its own, and what a new watch says of it. */
  async function startWatched() {
    const child = spawn('unshare', ['--net', 'sh', '-c', 'ip link add eth0 type veth && echo && exec cat']);
    started.push(child);
    await once(child.stdout, 'data');
    const { pid = 0 } = child;
    const watch = new ProcessWatch(systemClock);
    const ended = Promise.withResolvers<undefined>();
    const changed = Promise.withResolvers<undefined>();
    const seen = { changes: 0 };
    watch.watch(pid, {
      onEnd: () => ended.resolve(undefined),
      onAddress() {
        seen.changes += 1;
        changed.resolve(undefined);
      },
    });
    const read = () => watch.readAddresses(pid, neverAborted);
    assert.deepEqual(await read(), []);
    const add = (addresses: readonly string[]): void => {
      const input = addresses.map((address) => `address add ${address}\n`).join('');
      execFileSync('nsenter', ['-t', `${pid}`, '-n', 'ip', '-batch', '-'], { input });
    };
    return { child, seen, read, add, ended: ended.promise, changed: changed.promise };
  }

  it("reports new addresses, lists the global ones, and reports the process's exit", async () => {
    const { add, changed, child, ended, read } = await startWatched();
    add([
      '192.0.2.7 peer 192.0.2.1 dev eth0',
      'fd42::7/64 dev eth0',
      'fe80::7/64 dev eth0',
      '192.0.2.9 dev lo',
    ]);
    await changed;
    assert.deepEqual(await read(), [
      { interface: 'eth0', family: 'inet', address: '192.0.2.7' },
      { interface: 'eth0', family: 'inet6', address: 'fd42::7' },
    ]);
    child.kill();
    await ended;
    assert.deepEqual(await read(), []);
  });

  it('is not kept busy by a flood of addresses', async () => {
    const { add, child, ended, read, seen } = await startWatched();
    add(Array.from({ length: 4_200 }, (_, index) => `10.0.${index >> 8}.${index & 255} dev eth0`));
    assert.equal((await read()).length, 4_096);
    child.kill();
    await ended;
    assert(seen.changes <= 16, `${seen.changes} changes were told`);
  });

  it('reports an exit that happened while its helper was down', async () => {
    const { child, ended } = await startWatched();
    const helper = execFileSync('pgrep', ['--newest', '--parent', `${process.pid}`, 'muster-watch']);
    process.kill(Number(helper), 'SIGKILL');
    child.kill();
    await ended;
  });
});
