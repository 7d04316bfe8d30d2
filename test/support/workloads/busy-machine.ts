import assert from 'node:assert/strict';
import type { InstanceSpec } from '../../../src/api/generated/instance.ts';
import type { TestCluster } from '../cluster.ts';
import { buildInstance } from './instances.ts';
import { driveMachine } from './machines.ts';

// Each round reads back what the one before wrote, from the disk itself and from memory: a block or a page that a move has lost shows.
const work = `
head -c 262144 /dev/urandom >/run/noise
n=0
while n=$((n + 1)); do
  { echo $n; cat /run/noise; } >/run/next
  dd if=/run/next of=/root/block bs=256k count=1 conv=notrunc,fsync 2>/dev/null
  echo $n >>/root/count
  sleep $1
  dd if=/root/block bs=256k iflag=direct 2>/dev/null >/run/noise
  head -c 262144 /run/next | cmp -s - /run/noise || echo "wrong block $n"
done`;
const check = `before=$(wc -l </root/count); until [ $(wc -l </root/count) -gt $before ]; do sleep 0.2; done
sync; echo 1 >/proc/sys/vm/drop_caches; awk '$1 != NR { print "wrong line", NR; exit }' /root/count
cat /run/complaints; dmesg | grep -E 'EXT4-fs error|I/O error|BUG:|segfault|Oops'; cat /proc/sys/kernel/random/boot_id`;

/** Launches "vm", which moves live and keeps writing to its disk and its memory. Answers a check that it has lost nothing since. */
export async function launchBusyMachine(
  cluster: TestCluster | (() => TestCluster),
  {
    member,
    pool,
    restSeconds,
    devices,
  }: {
    readonly member: string;
    readonly pool: string;
    readonly restSeconds: number;
    readonly devices?: InstanceSpec['devices'];
  },
): Promise<() => Promise<void>> {
  const find = typeof cluster === 'function' ? cluster : () => cluster;
  const { sh, untilReady } = driveMachine(find, 'vm');
  await find().apply(
    buildInstance('vm', {
      type: 'virtual-machine',
      image: 'guest',
      resources: { memory: '192MiB' },
      migration: { stateful: true },
      placement: { member },
      devices: { ...devices, root: { type: 'disk', disk: { path: '/', pool, size: '256MiB' } } },
    }),
  );
  await untilReady();
  const bootId = await sh(
    `touch /root/count; setsid sh -c '${work}' work ${restSeconds} </dev/null >/run/complaints 2>&1 & cat /proc/sys/kernel/random/boot_id`,
  );
  const assertWhole = async (): Promise<void> => assert.equal(await sh(check), bootId);
  await assertWhole();
  return assertWhole;
}
