import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';

import { claimCheckoutNumber } from '../../scripts/lab/checkout.ts';
import { runCommand } from '../../scripts/lab/run-command.ts';
import { runInGuest } from '../../scripts/lab/run-in-guest.ts';
import { describeNetwork } from '../../scripts/lab/spec.ts';
import { startCeph } from '../../test/support/ceph/ceph.ts';
import { buildBenchImage } from '../systems/build-bench-image.ts';
import { rowsPrefix, type GuestOrder, type Order, type Row } from './order.ts';
import { claimSubnet } from '../../scripts/lab/claim-subnet.ts';

const root = path.join(import.meta.dirname, '../..');
const limitMs = 60 * 60_000;
const fillerBytes = 2e6;

/** One member of each system, both in one host that QEMU emulates. */
export async function measureInGuest(order: Order, keep: (rows: readonly Row[]) => void): Promise<void> {
  await using cleanUp = new AsyncDisposableStack();
  const stopped = new AbortController();
  for (const name of ['SIGINT', 'SIGTERM']) process.on(name, () => stopped.abort());
  // The guest sees the checkout, and has a /tmp of its own.
  const directory = await mkdtemp(path.join(root, 'build', 'bench-'));
  cleanUp.defer(() => rm(directory, { recursive: true }));
  const imageFile = await buildBenchImage(directory, order.megabytes, fillerBytes);
  const { wire, ...plug } = order.drivers.some((name) => name.startsWith('ceph'))
    ? await bringCeph(cleanUp)
    : { wire: undefined };
  const told: GuestOrder = { ...order, wire, imageFile: path.join('/mnt', path.relative(root, imageFile)) };
  const output = new PassThrough();
  createInterface(output).on('line', (line) => {
    if (line.startsWith(rowsPrefix))
      keep(JSON.parse(line.slice(rowsPrefix.length)) as Row[]); // see guest/main.ts
    else console.log(line);
  });
  const run = {
    ...plug,
    file: path.join(import.meta.dirname, 'guest/main.ts'),
    files: { 'order.json': JSON.stringify(told) },
    memoryGib: 6,
    onOutput: (text: string) => void output.write(text),
  };
  assert(
    await runInGuest(run, AbortSignal.any([stopped.signal, AbortSignal.timeout(limitMs)])),
    'see what the guest has printed',
  );
}

async function bringCeph(
  cleanUp: AsyncDisposableStack,
): Promise<Pick<GuestOrder, 'wire'> & { readonly tap: string }> {
  const checkout = claimCheckoutNumber();
  const network = describeNetwork({ checkout, subnet: claimSubnet('bguest') });
  const tap = `ms${checkout}-bench`;
  const monitor = `${network}.1`;
  const ip = async (line: string): Promise<void> => {
    await runCommand('ip', line.split(' '));
  };
  await ip(`tuntap add ${tap} mode tap`);
  cleanUp.defer(() => ip(`link delete ${tap}`));
  await ip(`address replace ${monitor}/24 dev ${tap}`);
  await ip(`link set ${tap} up`);
  const ceph = await startCeph({
    name: 'bench',
    address: monitor,
    osds: 1,
    hasFileSystem: true,
    servesOldClients: true,
  });
  cleanUp.defer(() => ceph.remove());
  // The tool `ceph` is slow to start without a real CPU, so the OSD pools are made here.
  for (const name of ['muster-ceph', 'muster-ceph-far', 'ceph', 'ceph-far'])
    await ceph.run('ceph', 'osd', 'pool', 'create', name);
  const key = await ceph.run('ceph', 'auth', 'get-key', 'client.admin');
  return { tap, wire: { address: `${network}.2/24`, monitor, key } };
}
