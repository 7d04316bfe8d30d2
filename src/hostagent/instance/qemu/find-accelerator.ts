import { existsSync } from 'node:fs';
import { chmod, rm, writeFile } from 'node:fs/promises';
import { machine } from 'node:os';
import { join } from 'node:path';
import type { Clock } from '../../../base/clock.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { isHostError } from '../../exec/host-error.ts';
import { vmProgram } from '../../exec/jail.ts';
import { readText } from '../../exec/read-text.ts';
import type { Accelerator } from './cpu/cpu-model.ts';
import { firmware } from './hardware/board.ts';
import { qemuProgram } from './qemu-args.ts';

const needed = [
  [qemuProgram, 'qemu-system-x86'],
  ['/usr/bin/qemu-img', 'qemu-utils'],
  [firmware.plain.code, 'ovmf'],
  ['/usr/bin/genisoimage', 'genisoimage'],
] as const;
const nobody = 65_534;
// The KVM probe's timeout is long: a host is busy while it boots, and each VM that starts after a failed probe is emulated.
const probeMs = 60_000;
const retryMs = 5 * 60_000;

/** Returns why this host cannot run VMs, or undefined if it can. */
export function findVmUnsupportedReason(): string | undefined {
  if (machine() !== 'x86_64') return 'virtual machines are supported only on x86_64';
  const missing = needed.filter(([path]) => !existsSync(path)).map(([, name]) => name);
  return missing.length === 0 ? undefined : `this member lacks the packages ${missing.join(', ')}`;
}

/**
 * Returns a function that returns the result of the last probe. A probe can fail on a busy host, and the KVM
 * module can be loaded later, so a failed probe is repeated after a while, in the background.
 */
export function createAcceleratorFinder(
  clock: Clock,
  probe: () => Promise<Accelerator>,
): () => Promise<Accelerator> {
  const held: { answer?: Promise<Accelerator>; retryAtMs: number } = { retryAtMs: Infinity };
  const run = async (): Promise<Accelerator> => {
    held.retryAtMs = Infinity;
    const found = await probe().catch(() => 'tcg' as const);
    if (found === 'tcg') held.retryAtMs = clock.monotonicMs() + retryMs;
    held.answer = Promise.resolve(found);
    return found;
  };
  return () => {
    if (clock.monotonicMs() >= held.retryAtMs) void run();
    return (held.answer ??= run());
  };
}

/** Runs a test guest, because /dev/kvm often exists inside other hypervisors, but hangs when it is used. */
export async function probeAccelerator(commands: CommandRunner, directory: string): Promise<Accelerator> {
  const mayWork = existsSync('/dev/kvm') && /\b(vmx|svm)\b/.test(await readText('/proc/cpuinfo'));
  return mayWork && (await canBootTestGuest(commands, directory, 'kvm')) ? 'kvm' : 'tcg';
}

/** Boots a tiny firmware whose first instructions make QEMU exit with a distinctive code. */
export async function canBootTestGuest(
  commands: CommandRunner,
  directory: string,
  accelerator: Accelerator,
): Promise<boolean> {
  const value = 0x2a;
  const port = 0xf4;
  const halt = 0xf4;
  const resetVector = 0xfff0;
  const rom = Buffer.alloc(0x10000, halt);
  rom.set([0xb0, value, 0xe6, port], resetVector); // mov al, value; out port, al
  const path = join(directory, 'probe.rom');
  await writeFile(path, rom);
  await chmod(path, 0o644);
  const args = [
    ...[
      'jail',
      `--user=${nobody}`,
      `--show=${path}`,
      ...(accelerator === 'kvm' ? ['--kvm'] : []),
      '--',
      qemuProgram,
    ],
    ...['-machine', 'q35', '-accel', accelerator, '-m', '16', '-nodefaults', '-display', 'none'],
    ...['-bios', '/probe.rom', '-device', `isa-debug-exit,iobase=${port}`],
  ];
  return commands
    .run({ program: vmProgram, args, timeoutMs: probeMs }, new AbortController().signal)
    .then(
      () => false,
      (error: unknown) => isHostError(error) && error.failed?.exitCode === value * 2 + 1,
    )
    .finally(() => rm(path));
}
