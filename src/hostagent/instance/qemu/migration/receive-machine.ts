import type { Socket } from 'node:net';
import { addAbortSignal, PassThrough } from 'node:stream';
import { createDeadline } from '../../../../base/deadline.ts';
import { HostError } from '../../../exec/host-error.ts';
import { inJail } from '../../../exec/jail.ts';
import { machineDiskFile } from '../../../storage/content/unpack-disk.ts';
import { findRawDevice } from '../../../storage/raw/raw-device.ts';
import type { RuntimeSpec, LiveMigrationSource } from '../../driver.ts';
import { ignoreAlreadyRemoved, readDiskBytes } from '../change-machine.ts';
import { findLocalIncompatibility } from '../choose-platform.ts';
import { connectSocketInDirectory } from '../connect-socket-in-directory.ts';
import { plugDrivesAtSavedSlots } from '../devices/member-devices.ts';
import { findJailDirectory } from '../find-jail.ts';
import { launchMachine } from '../launch-machine.ts';
import type { MachineState } from '../machine-state.ts';
import type { MachineTools } from '../machine-tools.ts';
import { parseLayout, type VmHardwareLayout } from './layout.ts';
import { readFrames, type Frame } from './live-frames.ts';
import { awaitMigration, beginReceiving } from './migration.ts';
import { createStagedState } from './staged-state.ts';
import { startAcknowledgingBytes } from './window.ts';

const lastMs = 30_000;
const windowNode = 'root-window';

/**
 * Runs the target side of a live move. The result is a paused QEMU with the disk and the memory, and no network connection.
 */
export async function receiveMachine(
  tools: MachineTools,
  spec: RuntimeSpec,
  { open, report, foreignIds, isDiskShared = false }: LiveMigrationSource,
  parent: AbortSignal,
): Promise<Required<MachineState>> {
  const { clock, commands, monitor } = tools;
  const over = new AbortController();
  using _ = { [Symbol.dispose]: () => over.abort() };
  const signal = AbortSignal.any([parent, over.signal]);
  const answers = new PassThrough();
  const frames = readFrames(open(answers, signal));
  const layout = await checkLayout(tools, spec, { first: (await frames.next()).value, foreignIds }, signal);

  await requireSameDisk(spec, layout, isDiskShared);
  if (isDiskShared) await createStagedState(tools, spec, signal);
  // Deletes the leftovers of an earlier attempt. For a raw disk, the file is only a placeholder.
  const script = `find . -mindepth 1 -delete && truncate --size=${layout.diskBytes} ${machineDiskFile} && sync .`;
  await commands.run(inJail(await findJailDirectory(tools, spec, signal), ['sh', '-c', script]), signal);
  const state = { spec, slots: layout.slots };
  const start = await launchMachine(tools, state, signal, layout);
  await plugDrivesAtSavedSlots(tools, start, layout.drives, signal);
  const disk = isDiskShared ? undefined : await serveDisk(tools, layout, signal);
  const memory = await beginReceiving(tools, signal);
  const confirm = disk === undefined ? startAcknowledgingBytes(answers) : undefined;
  disk?.pipe(answers);
  for await (const { kind, bytes } of frames) {
    const stream = { disk, memory, layout: undefined, progress: undefined }[kind];
    if (stream === undefined) report(bytes.toString());
    else await write(stream, kind, bytes);
    if (kind === 'memory') confirm?.(bytes.length);
  }
  memory.end();
  using deadline = createDeadline(clock, lastMs, 'loading the memory', signal);
  await awaitMigration(tools, deadline.signal);
  if (disk !== undefined) {
    await monitor.ask('nbd-server-stop', {}, signal);
    await monitor.ask('blockdev-del', { 'node-name': windowNode }, signal).catch(ignoreAlreadyRemoved);
  }
  const unconnected = spec.devices
    .filter(({ type }) => type === 'nic' || type === 'proxy')
    .map(({ id }) => id);
  return { ...state, start: { ...start, unconnected, ...(foreignIds && { isTwin: true }) } };
}

async function checkLayout(
  tools: MachineTools,
  spec: RuntimeSpec,
  {
    first,
    foreignIds,
  }: { readonly first: Frame | undefined; readonly foreignIds: LiveMigrationSource['foreignIds'] },
  signal: AbortSignal,
): Promise<VmHardwareLayout> {
  const layout = parseLayout(first?.bytes.toString() ?? '');
  // The source's device IDs may differ from ours. Translating them is safe, because the guest sees only a NIC's slot.
  const devices = spec.devices.map((one) => ({ ...one, id: foreignIds?.get(one.id) ?? one.id }));
  const ownIds = new Map([...(foreignIds ?? [])].map(([own, foreign]) => [foreign, own]));
  const incompatibility =
    layout && (await findLocalIncompatibility(tools, layout, { ...spec, devices }, signal));
  if (layout !== undefined && incompatibility === undefined)
    return { ...layout, slots: layout.slots.map((id) => ownIds.get(id) ?? id) };
  const desired = foreignIds === undefined ? 'migration.stateful' : '--live';
  throw new HostError(
    'NotSupported',
    `${incompatibility ?? 'the source has not described the VM'}; without ${desired} it moves by a restart`,
  );
}

/**
 * Throws unless the source and the target agree on whether the disk is shared, because the guest would otherwise continue on an
 * empty disk. Each side decides that from its own copy of the object.
 */
async function requireSameDisk(
  { rootfs }: RuntimeSpec,
  layout: VmHardwareLayout,
  isShared: boolean,
): Promise<void> {
  if (
    isShared !== (layout.isDiskShared === true) ||
    (isShared && (await findRawDevice(rootfs)) === undefined)
  )
    throw new HostError('NotSupported', 'the two members do not agree on whether its root disk is shared');
}

async function serveDisk(
  { home, monitor }: MachineTools,
  { diskBytes }: VmHardwareLayout,
  signal: AbortSignal,
): Promise<Socket> {
  // A mirror needs equal sizes, and a raw disk is rounded up.
  const isLarger = (await readDiskBytes(monitor, signal)) > diskBytes;
  const window = {
    driver: 'raw',
    'node-name': windowNode,
    file: 'root-disk',
    size: diskBytes,
    discard: 'unmap',
  };
  if (isLarger) await monitor.ask('blockdev-add', window, signal);
  await monitor.hand('socket', 'disk', signal);
  await monitor.ask('nbd-server-start', { addr: { type: 'fd', data: { str: 'disk' } } }, signal);
  await monitor.ask(
    'block-export-add',
    {
      type: 'nbd',
      id: 'disk',
      name: 'root',
      'node-name': isLarger ? windowNode : 'root-disk',
      writable: true,
    },
    signal,
  );
  return addAbortSignal(signal, await connectSocketInDirectory(home, 'disk'));
}

function write(socket: Socket, what: string, bytes: Buffer): Promise<void> {
  return new Promise((resolve, reject) => {
    socket.write(bytes, (cause) => {
      if (cause) reject(new HostError('CommandFailed', `QEMU accepts no more of the ${what}`, { cause }));
      else resolve();
    });
  });
}
