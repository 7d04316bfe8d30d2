import assert from 'node:assert/strict';
import { readFileSync, statSync, writeFileSync } from 'node:fs';
import { totalmem } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { findCgroupFile } from '../../support/host/cgroup-file.ts';
import { openTenants, type Running, type Tenants } from '../../support/host/tenants.ts';

const mebibyte = 1024 ** 2;

/** What root of one container can take from the host and from the other containers. */
describe("host: an instance that tries to exhaust the host's resources", function () {
  this.timeout(60_000);
  let tenants: Tenants;
  let greedy: Running;
  let modest: Running;
  const read = (file: string): string => readFileSync(file, 'utf8').trim();
  /** Of all instances: two above that of one's processes. */
  const ofAll = (file: string): string => join(dirname(file), '..', '..', basename(file));
  const memoryLimit = (): string => ofAll(findCgroupFile(modest.pid, 'memory.limit_in_bytes', 'memory.max'));
  const answers = async (): Promise<boolean> => {
    const startedMs = performance.now();
    await tenants.until('blue', 'modest', ({ status }) => status?.state === 'Running');
    tenants.within(modest, 'true');
    return performance.now() - startedMs < 5_000;
  };
  before(async () => {
    const network = { spec: { type: 'bridge' }, status: { ipv4Address: '10.91.9.1/24' } };
    tenants = await openTenants('starving', ['blue', 'red'], network);
    modest = await tenants.startInstance('blue', 'modest');
    greedy = await tenants.startInstance('red', 'greedy', { resources: { processes: 100 } });
  });

  after(() => {
    tenants.host.dispose();
  });

  it('reserves memory and processes for the host', () => {
    const memoryBytes = Number(read(memoryLimit()));
    assert(memoryBytes <= totalmem() - 128 * mebibyte, `${memoryBytes} bytes for instances`);
    assert(memoryBytes >= totalmem() / 2 - mebibyte);
    const most = Number(read('/proc/sys/kernel/pid_max'));
    const own = findCgroupFile(modest.pid, 'pids.max');
    const [all, each] = [ofAll(own), own].map((file) => Number(read(file)));
    assert(all !== undefined && each !== undefined && all < most && each < all, `${each} of ${all}`);
  });

  it('is not exempt from the OOM killer, and cannot exempt itself', () => {
    assert.equal(read(`/proc/${greedy.pid}/oom_score_adj`), '0');
    assert.throws(() => tenants.within(greedy, 'sh', '-c', 'echo -500 >/proc/self/oom_score_adj'));
  });

  // What follows takes a bounded amount of everything: were a limit missing, the machine would still bear it.
  it('hits its process limit without affecting others', async () => {
    // Seen from within: whoever is not in the container's cgroup has a path that leads out of it.
    assert.doesNotMatch(tenants.within(greedy, 'cat', '/proc/self/cgroup'), /\/\.\./);
    const starting = 'i=0; while [ $i -lt 200 ]; do sleep 5 & i=$((i+1)); done';
    assert.throws(() => tenants.within(greedy, 'sh', '-c', `${starting} 2>/dev/null; exit 0`));
    assert(Number(read(findCgroupFile(greedy.pid, 'pids.current'))) <= 100);
    assert(await answers());
  });

  it('cannot exceed the combined memory limit of all instances', async () => {
    // As if the host were small.
    writeFileSync(memoryLimit(), `${64 * mebibyte}`);
    const taking = `head -c ${200 * mebibyte} /dev/zero | tail -c ${190 * mebibyte} | wc -c`;
    assert.notEqual(tenants.within(modest, 'sh', '-c', taking).trim(), `${190 * mebibyte}`);
    assert(await answers());
  });

  it('cannot fill the host’s disk by its console', () => {
    tenants.within(modest, 'sh', '-c', `head -c ${8 * mebibyte} /dev/zero | tr "\\0" x >/dev/console`);
    const log = join(tenants.host.dataDir, 'instances', 'blue_modest', 'console.log');
    assert(statSync(log).size <= 2 * mebibyte, `${statSync(log).size} bytes`);
  });
});
