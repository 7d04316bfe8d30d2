import type { CommandRunner } from '../../exec/command.ts';
import { vmProgram } from '../../exec/jail.ts';

const nobody = 65_534;
const probe = [
  'qemu-img',
  'info',
  '--image-opts',
  'driver=file,filename=/usr/bin/qemu-img,aio=io_uring,locking=off',
];

/**
 * Whether a jailed QEMU can set up io_uring, without which it would refuse to open the disk. The kernel may lack it, and
 * `kernel.io_uring_disabled` or a seccomp filter may forbid it at any time. QEMU's own sandbox allows it.
 */
export async function canUseIoUring(commands: CommandRunner, signal: AbortSignal): Promise<boolean> {
  try {
    await commands.run({ program: vmProgram, args: ['jail', `--user=${nobody}`, '--', ...probe] }, signal);
    return true;
  } catch {
    signal.throwIfAborted();
    return false;
  }
}
