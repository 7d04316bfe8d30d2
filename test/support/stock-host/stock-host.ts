import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describeTestDirectory } from '../../../scripts/lab/checkout.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { kubectlPath } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { gatewayAddress, hostAddress, provideHostDisk } from './build-disk.ts';

/** An emulated CPU is tens of times slower than a real one. */
export const stepMs = 15 * 60_000;

const networkScript = `
  ip netns add "$0"
  ip -n "$0" tuntap add tap0 mode tap
  ip -n "$0" address add ${gatewayAddress}/24 dev tap0
  ip -n "$0" link set tap0 up`;

// The guest's deadlines run in real time, so other tests must not starve it. The scheduler weighs sessions where it has autogroups.
const priorityScript = `
  [ ! -e /proc/self/autogroup ] || echo -10 >/proc/self/autogroup
  exec nice -n -10 setpriv --pdeathsig KILL nsenter "$@"`;

const kernelFlags = [
  ...['root=/dev/vda', 'ro', 'console=ttyS0', 'no_timer_check', 'mitigations=off', 'cryptomgr.notests'],
  // With the same addresses in every process, QEMU translates a program once and not at each of its starts.
  ...['norandmaps', 'init_on_alloc=0'],
];

/** A Debian 13 server in QEMU. Its only neighbor is a network namespace that leads nowhere. */
export class StockHost {
  readonly directory = describeTestDirectory('stock');
  readonly #namespace = path.basename(this.directory);
  #qemu: ChildProcess | undefined;

  /** With `hasKvm`, the host has one AMD CPU with SVM and 48 address bits, and loads the real `kvm_amd`. */
  async create({ hasKvm = false } = {}): Promise<void> {
    const base = await provideHostDisk(hasKvm);
    await this.remove();
    await mkdir(this.directory, { recursive: true });
    const prepare = `cd "$0"; cp "$1/key" .; qemu-img create -q -f qcow2 -b "$1/disk.img" -F raw disk.qcow2`;
    await runCommand('sh', ['-ec', prepare, this.directory, base]);
    await runCommand('sh', ['-ec', networkScript, this.#namespace]);
    const machine = [
      ...['-machine', 'q35', '-accel', 'tcg,tb-size=1024', '-m', '4G'],
      ...(hasKvm ? ['-cpu', 'EPYC,+svm,+npt,phys-bits=48', '-smp', '1'] : ['-cpu', 'Nehalem', '-smp', '2']),
      ...[
        '-nodefaults',
        '-display',
        'none',
        '-serial',
        'file:console.log',
        '-device',
        'virtio-rng-pci,addr=4',
      ],
      ...['-kernel', `${base}/vmlinuz`, '-initrd', `${base}/initrd`, '-append', kernelFlags.join(' ')],
      ...['-netdev', 'tap,id=net,ifname=tap0,script=no,downscript=no'],
      ...['-device', 'virtio-net-pci,netdev=net,addr=2,romfile='],
      ...[
        '-drive',
        'file=disk.qcow2,if=none,id=root,cache=unsafe',
        '-device',
        'virtio-blk-pci,drive=root,addr=3',
      ],
    ];
    this.#qemu = spawn(
      'sh',
      ['-c', priorityScript, 'sh', ...this.#inNamespace('qemu-system-x86_64', ...machine)],
      {
        detached: true,
        cwd: this.directory,
        stdio: ['ignore', 'ignore', 'inherit'],
      },
    );
    await this.#waitForBoot('');
  }

  /** Runs a script as root, and returns its output. It ends at the first command that fails. */
  run(script: string, input = ''): Promise<string> {
    const words = ['ssh', ...this.#sshFlags(), `root@${hostAddress}`, `set -e\n${script}`];
    return runCommand('nsenter', this.#inNamespace(...words), { input, timeoutMs: stepMs });
  }

  /** Copies files into root's home directory. */
  async upload(...files: readonly string[]): Promise<void> {
    const words = ['scp', ...this.#sshFlags(), ...files, `root@${hostAddress}:`];
    await runCommand('nsenter', this.#inNamespace(...words), { timeoutMs: stepMs });
  }

  /** Lets `muster` reach the cluster that the host has founded. */
  async fetchKubeconfig(): Promise<void> {
    const text = await this.run('cat /var/lib/muster/admin.kubeconfig');
    await writeFile(path.join(this.directory, 'kubeconfig'), text, { mode: 0o600 });
  }

  muster(words: readonly string[], input = ''): Promise<string> {
    return this.#runClient([...musterProgram(), ...words], input);
  }

  kubectl(words: readonly string[]): Promise<string> {
    return this.#runClient([kubectlPath, `--cache-dir=${this.directory}/cache`, ...words], '');
  }

  /** Returns once sshd answers again, which is before the instances have started. */
  async reboot(): Promise<void> {
    const bootId = await this.run('cat /proc/sys/kernel/random/boot_id');
    await this.run('systemd-run --on-active=1 systemctl reboot');
    await this.#waitForBoot(bootId);
  }

  readConsole(): Promise<string> {
    return readFile(path.join(this.directory, 'console.log'), 'utf8');
  }

  async remove(): Promise<void> {
    if (this.#qemu?.kill('SIGKILL') === true) await once(this.#qemu, 'exit');
    await tryCommand('ip', ['netns', 'delete', this.#namespace]);
    await rm(this.directory, { recursive: true, force: true });
  }

  /** Clients run on this machine, where they start in a fraction of the time. */
  #runClient(command: readonly string[], input: string): Promise<string> {
    const env = { ...process.env, KUBECONFIG: path.join(this.directory, 'kubeconfig') };
    return runCommand('nsenter', this.#inNamespace(...command), { env, input, timeoutMs: stepMs });
  }

  #waitForBoot(formerBootId: string): Promise<void> {
    return eventually('boot of the host', stepMs, async () => {
      const bootId = await this.run('sleep 1; cat /proc/sys/kernel/random/boot_id');
      if (bootId === formerBootId) throw new Error('the host has not shut down');
    });
  }

  #inNamespace(...command: readonly string[]): readonly string[] {
    return [`--net=/run/netns/${this.#namespace}`, '--', ...command];
  }

  #sshFlags(): readonly string[] {
    const options = [
      ...['IdentitiesOnly=yes', 'BatchMode=yes', 'StrictHostKeyChecking=no', 'UserKnownHostsFile=/dev/null'],
      ...['LogLevel=ERROR', 'ConnectTimeout=60', 'ServerAliveInterval=30'],
    ];
    return ['-F', 'none', '-i', path.join(this.directory, 'key'), ...options.map((option) => `-o${option}`)];
  }
}
