import assert from 'node:assert/strict';
import { readdir, readFile, readlink } from 'node:fs/promises';
import path from 'node:path';

import { findProcessesIn, findProcessesOf, sendSignal } from '../../../scripts/lab/processes.ts';
import type { LabMember } from '../../../scripts/lab/spec.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { runMuster } from '../clients/run-muster.ts';
import type { TestCluster } from '../cluster.ts';
import { launchBusyMachine } from '../workloads/busy-machine.ts';
import { runningOn, turnHealingOn, untilHeld } from '../workloads/healing.ts';
import { driveLiveMoves, moments } from '../workloads/live-moves.ts';
import { driveMachine, importMachineImage } from '../workloads/machines.ts';
import { waitUntilSettled, waitUntilVolumeSettled } from '../workloads/moves.ts';

// Sector n of the attached volume gets the number n, and counts as written once it is synced.
const findDisk = 'for one in /dev/sd?; do [ -b ${one}2 ] || disk=$one; done';
const writeNumbers = `${findDisk}; n=0
while printf "%511d\\n" $((n + 1)) | dd of=$disk bs=512 seek=$n conv=fsync 2>/dev/null; do
  n=$((n + 1)); echo $n >>/run/synced; sleep 0.2
done; echo "write $n failed" >/run/failed`;
const readNumbers = (count: string): string =>
  `${findDisk}; cat /run/failed 2>/dev/null; dd if=$disk bs=512 count=${count} iflag=direct 2>/dev/null | awk '$1 == NR { n++ } END { print n }'`;

// TPM2_NV_DefineSpace and TPM2_NV_ReadPublic. Each prints its response code.
const askTpm = (hex: string): string =>
  `exec 3<>/dev/tpm0; echo ${hex} | xxd -r -p >&3; dd bs=4096 count=1 <&3 2>/dev/null | xxd -p | head -n 1 | cut -c 13-20`;
const defineIndex = askTpm(
  '80020000002d0000012a40000001000000094000000900000000000000000e01500001000b0002000200000008',
);
const readIndex = askTpm('80010000000e0000016901500001');

/** Live moves of a busy VM whose root disk and volume are in the pool "shared" of a cluster of three. */
export function testSharedLiveMoves(
  cluster: (() => TestCluster) & { readonly cutPower?: (member: LabMember) => Promise<void> },
): void {
  const { patch, sh, until, untilReady } = driveMachine(cluster, 'vm');
  const { findSides, keepWhereItRuns, moveUntil } = driveLiveMoves(cluster);
  const muster = (line: string) => runMuster(cluster(), line.split(' '));
  const momentNamed = (name: string) => moments.find((one) => one.name === name) ?? assert.fail(name);
  let assertWhole: () => Promise<void>;

  before(async () => {
    await importMachineImage(cluster());
    await cluster().kubectl(['patch', 'member/n1', '--type=merge', '-p', '{"spec":{"scheduling":"manual"}}']);
    await muster('volume create shared data size=16MiB --type block --target n2');
    const devices = { data: { type: 'disk', disk: { volume: 'data' } }, trust: { type: 'tpm' } } as const;
    assertWhole = await launchBusyMachine(cluster(), {
      member: 'n2',
      pool: 'shared',
      restSeconds: 0.5,
      devices,
    });
    await sh(
      `setsid sh -c '${writeNumbers}' </dev/null >/dev/null 2>&1 & until [ -s /run/synced ]; do sleep 0.2; done`,
    );
  });

  /** Returns how many sectors of the volume are synced. */
  async function assertNothingLost(): Promise<string> {
    await assertWhole();
    const count = await sh('tail -n 1 /run/synced');
    assert.equal(await sh(readNumbers(count)), count);
    return count;
  }

  async function assertAloneOn(member: string): Promise<void> {
    await waitUntilSettled(cluster(), 'vm', member);
    await waitUntilVolumeSettled(cluster(), 'data', member);
    await assertNothingLost();
    assert.deepEqual(runningOn(cluster(), 'vm'), [member]);
  }

  async function powerOff(member: LabMember): Promise<void> {
    await cluster.cutPower?.(member);
    const all = await Promise.all([findProcessesIn(member.namespace), findProcessesOf(member.dataDirectory)]);
    for (const one of all.flat()) await sendSignal(one, 'SIGKILL');
  }

  async function start(member: LabMember): Promise<void> {
    await cluster().lab.start(member);
    await waitUntilServing(member);
  }

  for (let move = 1; move <= 10; move += 1) {
    it(`copies no disk and loses no write in move ${move}`, async () => {
      const { target } = await findSides();
      await muster(`move vm --target ${target.name}`);
      const { status } = await untilReady();
      const [, written] =
        /^write_bytes: (\d+)/m.exec(await readFile(`/proc/${status?.pid}/io`, 'utf8')) ?? [];
      // The root disk alone has more than 30 MiB of data.
      assert(Number(written) < 20 * 1024 ** 2, written);
      await assertAloneOn(target.name);
    });
  }

  it('moves live in an evacuation and its restore, and can be snapshotted at once', async () => {
    const { source, target } = await findSides();
    await muster(`cluster evacuate ${source.name} -y`);
    assert.deepEqual(await readdir(path.join(source.dataDirectory, 'machines')), []);
    await assertAloneOn(target.name);
    await muster(`cluster restore ${source.name} -y`);
    await muster('snapshot vm moved');
    await muster('delete vm/moved');
    await assertAloneOn(source.name);
  });

  it('takes a volume snapshot on the target if it was requested during the memory transfer', async () => {
    const { target } = await findSides();
    await moveUntil(target, momentNamed('the copy of the memory'));
    await muster('volume snapshot shared data during');
    assert.equal(await keepWhereItRuns(), target.name);
    await muster('volume delete shared data/during');
    await assertAloneOn(target.name);
  });

  for (const moment of moments.filter(({ name }) => name !== 'the copy of the disk')) {
    for (const victim of ['source', 'target'] as const) {
      it(`leaves the VM on exactly one member when musterd of the ${victim} is killed in ${moment.name}`, async () => {
        const sides = await findSides();
        await moveUntil(sides.target, moment);
        await cluster().kill(sides[victim]);
        await start(sides[victim]);
        await assertAloneOn(await keepWhereItRuns());
      });
    }
  }

  it('keeps the VM on the source if the target host fails during the memory transfer', async () => {
    const { source, target } = await findSides();
    await moveUntil(target, momentNamed('the copy of the memory'));
    await powerOff(target);
    assert.equal(await keepWhereItRuns(), source.name);
    await assertNothingLost();
    await start(target);
    await assertAloneOn(source.name);
  });

  it('takes the disks from a source whose host fails at the handover', async () => {
    const { source, target } = await findSides();
    await moveUntil(target, momentNamed('Starting'));
    await powerOff(source);
    const { status } = await until(
      'has moved',
      ({ member, move }) => member === target.name && move === undefined,
    );
    assert.equal(status?.lastMove?.result, 'Moved');
    await assertNothingLost();
    await start(source);
    await assertAloneOn(target.name);
  });

  it('keeps the UEFI variables and the TPM state in its volume after a move', async () => {
    const { target } = await findSides();
    await muster(`move vm --target ${target.name}`);
    // The command returns when the VM is ready, which is before the move has ended.
    await assertAloneOn(target.name);
    const descriptors = `/proc/${(await untilReady()).status?.pid}/fd`;
    const files = await Promise.all(
      (await readdir(descriptors)).map((one) => readlink(path.join(descriptors, one)).catch(() => '')),
    );
    assert.match(files.filter((file) => file.includes('.vars')).join(), /^[^,]*\/rootfs\/uefi\.vars$/);
    assert.equal(await sh(defineIndex), '00000000');
    const count = await assertNothingLost();
    await muster('restart --force vm');
    await untilReady();
    assert.deepEqual([await sh(readIndex), await sh(readNumbers(count))], ['00000000', count]);
  });

  it('is healed with its volume and its synced writes when its host fails', async () => {
    const { source, target } = await findSides();
    await turnHealingOn(cluster());
    await patch({ healing: 'auto', placement: null });
    await untilHeld(cluster(), 'vm', (member) => member === source.name);
    await sh(`${findDisk}; echo last | dd of=$disk conv=fsync; echo last >/root/word; sync`);
    await powerOff(source);
    await until('is healed', ({ member }) => member === target.name);
    await untilReady();
    assert.equal(await sh(`${findDisk}; head -n 1 $disk; cat /root/word`), 'last\nlast');
    assert.equal(await sh(readIndex), '00000000');
    await start(source);
    await waitUntilSettled(cluster(), 'vm', target.name);
  });
}
