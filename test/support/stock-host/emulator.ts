import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';

/** The arguments of QEMU for each kind of CPU. */
export const hostCpus = {
  plain: ['-cpu', 'Nehalem', '-smp', '2'],
  /** Has SVM, so the host loads the real `kvm_amd`. */
  kvm: ['-cpu', 'EPYC,+svm,+npt,phys-bits=48', '-smp', '1'],
  /** Like `kvm`, without AES-NI and with few address bits. */
  olderKvm: ['-cpu', 'EPYC,+svm,+npt,-aes,phys-bits=38', '-smp', '1'],
} as const;
export type HostCpu = keyof typeof hostCpus;

/** The second NIC, as QEMU's tap and as the host sees it. It has no peer until a test connects it. */
export const clusterNic = { tap: 'tap1', name: 'enp0s5' } as const;

const kernelFlags = [
  ...['root=/dev/vda', 'ro', 'console=ttyS0', 'no_timer_check', 'mitigations=off', 'cryptomgr.notests'],
  // With the same addresses in every process, QEMU translates a program once and not at each of its starts.
  ...['norandmaps', 'init_on_alloc=0'],
];

// The guest's deadlines run in real time, so other tests must not starve it. The scheduler weighs sessions where it has autogroups.
const priorityScript = `
  [ ! -e /proc/self/autogroup ] || echo -10 >/proc/self/autogroup
  exec nice -n -10 setpriv --pdeathsig KILL nsenter "$@"`;

/** Returns QEMU's arguments for `disk.qcow2` in its working directory, with the kernel from the directory `base`. */
export function describeMachine(base: string, cpu: HostCpu): readonly string[] {
  const nic = (tap: string, slot: number) => [
    ...['-netdev', `tap,id=${tap},ifname=${tap},script=no,downscript=no`],
    ...['-device', `virtio-net-pci,netdev=${tap},addr=${slot},romfile=`],
  ];
  return [
    ...['-machine', 'q35', '-accel', 'tcg,tb-size=1024', '-m', '4G', ...hostCpus[cpu]],
    ...['-nodefaults', '-display', 'none', '-monitor', 'stdio'],
    ...['-chardev', 'file,id=log,path=console.log,append=on', '-serial', 'chardev:log'],
    ...['-kernel', `${base}/vmlinuz`, '-initrd', `${base}/initrd`, '-append', kernelFlags.join(' ')],
    ...nic('tap0', 2),
    ...nic(clusterNic.tap, 5),
    // A flush of the guest still reaches this machine's page cache, which outlives the emulator.
    ...[
      '-drive',
      'file=disk.qcow2,if=none,id=root,cache=unsafe',
      '-device',
      'virtio-blk-pci,drive=root,addr=3',
    ],
    ...['-device', 'virtio-rng-pci,addr=4', '-device', 'i6300esb,addr=6'],
  ];
}

/** One run of a QEMU command in a network namespace. */
export class Emulator {
  readonly #process: ChildProcess;
  readonly #exited: Promise<unknown>;

  constructor(directory: string, namespace: string, words: readonly string[]) {
    const command = [`--net=/run/netns/${namespace}`, '--', ...words];
    this.#process = spawn('sh', ['-c', priorityScript, 'sh', ...command], {
      detached: true,
      cwd: directory,
      stdio: ['pipe', 'ignore', 'inherit'],
    });
    this.#exited = once(this.#process, 'exit');
  }

  /** Writes the memory and the devices into the disk, for `-loadvm`. */
  async saveAndQuit(tag: string): Promise<void> {
    this.#process.stdin?.write(`stop\nsavevm ${tag}\nquit\n`);
    await this.#exited;
  }

  async kill(): Promise<void> {
    this.#process.kill('SIGKILL');
    await this.#exited;
  }
}
