import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { formatRsyncQuery, readRsyncQuery } from '../../../src/api/instance/incoming.ts';
import { systemClock as clock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import { settleSeconds } from '../../../src/hostagent/storage/content/file-times.ts';
import type { StorageStep } from '../../../src/hostagent/storage/driver.ts';
import { neverAborted as signal } from '../../support/build-objects.ts';
import {
  received,
  runInVolume,
  sent,
  sourceOf,
  transferOnce,
  type TransferEnd,
} from '../../support/contracts/transfer-contract.ts';
import { elapse } from '../../support/elapse.ts';
import { createTestHost, type TestHost } from '../../support/host/test-host.ts';

const writerProgram = `
import mmap, os, sys
memory = mmap.mmap(os.open(sys.argv[1], os.O_RDWR), 4096)
for line in sys.stdin:
    memory[:3] = line[:3].encode()
    print(flush=True)`;

// Each case has a file system of its own, because a flush covers all of one.
const mountScripts = {
  ext4: 'mkfs.ext4 -q "$0.img" 16M; mount --mkdir -o loop "$0.img" "$0"',
  tmpfs: 'mount --mkdir -t tmpfs none "$0"',
};

/** Makes the first pass, calls `change`, and makes the last pass. Returns the volume that has the copy. */
type Copy = (end: TransferEnd, change: () => Promise<void>) => Promise<string>;

const apply = ({ driver, pool }: TransferEnd, step: StorageStep) => driver.apply(pool, step, signal);
const create = (end: TransferEnd, name: string) =>
  apply(end, { action: 'createVolume', volume: { name, from: { kind: 'nothing' }, isShared: true } });

async function findRootfs({ driver, pool }: TransferEnd, volume: string): Promise<string> {
  const { volumes } = await driver.observe(pool, signal);
  return volumes.find(({ name }) => name === volume)?.rootfs ?? assert.fail();
}

describe('host: hostagent: copies that skip files by their times', function () {
  this.timeout(120_000);
  const stack = new AsyncDisposableStack();
  let test: TestHost;
  let host: Host;

  const copies: Readonly<Record<string, Copy>> = {
    async 'a transfer'(end, change) {
      await transferOnce(end, end, true);
      await change();
      await transferOnce(end, end, false);
      return received;
    },
    async 'a snapshot'(end, change) {
      const pause = (finish: () => Promise<void>) => change().then(finish);
      const place = { volume: sent, snapshot: 's' };
      await apply(end, { action: 'createSnapshot', ...place, writers: { wantsPrecopy: true, pause } });
      await runInVolume(end, sent, 'rm db');
      await apply(end, { action: 'restoreSnapshot', ...place });
      return sent;
    },
    async 'an adoption'(end, change) {
      await create(end, received);
      const [directory, rootfs] = await Promise.all([findRootfs(end, sent), findRootfs(end, received)]);
      const filling = { pid: process.pid, directory, base: 0, rootfs, isDisk: false };
      await host.fill?.({ ...filling, pass: 'changing' }, () => undefined, signal);
      await change();
      await host.fill?.({ ...filling, pass: 'last' }, () => undefined, signal);
      return received;
    },
    async "a copy by LXD's protocol"(end, change) {
      await create(end, received);
      await receiveAsFromPeer(end, false);
      await change();
      await receiveAsFromPeer(end, true);
      return received;
    },
  };

  async function receiveAsFromPeer(end: TransferEnd, ignoreTimes: boolean): Promise<void> {
    const options = readRsyncQuery(new URLSearchParams(formatRsyncQuery({ hardLinks: false, ignoreTimes })));
    const input = new PassThrough();
    const answers = new PassThrough();
    const reception = { ...options, rootfs: await findRootfs(end, received), isPrivileged: false, input };
    await Promise.all([
      pipeline(
        sourceOf(end)({ kind: 'peer', snapshot: undefined, hardLinks: false }, signal, answers),
        input,
      ),
      pipeline(host.receiveFromPeer?.(reception, signal) ?? assert.fail(), answers),
    ]);
  }

  async function createSource(name: string, mountScript: string, script: string): Promise<TransferEnd> {
    const directory = join(test.dataDir, name);
    test.run('sh', '-ec', mountScript, directory);
    const end = { driver: host.storage.dir, pool: { name, uid: name, source: join(directory, 'pool') } };
    await apply(end, { action: 'createPool' });
    await create(end, sent);
    await runInVolume(end, sent, script);
    return end;
  }

  /** Leaves a mapped page of the file `db` dirty. */
  async function startWriter(name: string, mountScript: string) {
    const end = await createSource(name, mountScript, 'head -c 4096 /dev/zero >db; sync db');
    const file = join(await findRootfs(end, sent), 'db');
    const writer = spawn('python3', ['-c', writerProgram, file], { stdio: ['pipe', 'pipe', 'inherit'] });
    const exited = once(writer, 'exit');
    stack.defer(async () => {
      writer.stdin.end();
      await exited;
    });
    const write = async (text: string): Promise<void> => {
      writer.stdin.write(`${text}\n`);
      await once(writer.stdout, 'data');
    };
    await write('old');
    return { end, write };
  }

  const cases = Object.entries(mountScripts).flatMap(([type, mountScript]) =>
    Object.entries(copies).map(([title, copy]) => ({ title: `${title} from ${type}`, mountScript, copy })),
  );
  const writers: Awaited<ReturnType<typeof startWriter>>[] = [];
  let calm: TransferEnd;

  before(async () => {
    test = stack.adopt(await createTestHost('times'), (one) => one.dispose());
    const commands = stack.adopt(createCommandBroker(silentLogger), (one) => one.close());
    host = await createHost({ commands, clock, dataDir: test.dataDir });
    const files =
      'mkdir app next; echo 1 >app/v; echo 2 >next/v; echo a >sly; echo b >calm; touch -d @1 */v sly';
    calm = await createSource('calm', mountScripts.ext4, files);
    for (const [index, { mountScript }] of cases.entries())
      writers.push(await startWriter(`pool${index}`, mountScript));
    await elapse(1_000 * (settleSeconds + 1), 'expiry');
  });
  after(() => stack.disposeAsync());

  for (const [index, { title, copy }] of cases.entries())
    it(`carries a write to a mapped page that was dirty before the first pass, in ${title}`, async () => {
      const { end, write } = writers[index] ?? assert.fail();
      assert.equal(await runInVolume(end, await copy(end, () => write('new')), 'head -c 3 db'), 'new');
    });

  it('skips unchanged files in the last pass, but not changed ones with the same size and mtime', async () => {
    await transferOnce(calm, calm, true);
    const describeCalm = "stat -c '%i %z'";
    const before = test.run('sh', '-c', `${describeCalm} ${calm.pool.source}/instances/.in-*/rootfs/calm`);
    await runInVolume(calm, sent, 'mv app was; mv next app; echo z >sly; touch -d @1 sly');
    await transferOnce(calm, calm, false);
    assert.equal(await runInVolume(calm, received, `cat app/v sly; ${describeCalm} calm`), `2\nz\n${before}`);
  });

  it('has no script that chooses files by their age without that rule', () => {
    const sources = globSync(join(import.meta.dirname, '../../../src/hostagent/{storage,transfer}/**/*.ts'));
    const hasOwnRule = (file: string): boolean =>
      / -([cm](min|time)|c?newer(?!ct "\$settled")\w*) /.test(readFileSync(file, 'utf8'));
    assert.deepEqual(sources.filter(hasOwnRule), []);
  });
});
