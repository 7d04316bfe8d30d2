import { spawn, type ChildProcess } from 'node:child_process';
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { describeTestDirectory } from '../../../scripts/lab/checkout.ts';
import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand, tryCommand } from '../../../scripts/lab/run-command.ts';
import { kubectlPath } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { buildOnce } from '../images/stock-images.ts';
import { gatewayAddress, hostAddress, provideHostDisk, provideHostQemu } from './build-disk.ts';
import { clusterNic, describeMachine, Emulator, type HostCpu } from './emulator.ts';

/** An emulated CPU is tens of times slower than a real one. */
export const stepMs = 15 * 60_000;

const networkScript = `
  ip netns add "$0"
  ip -n "$0" tuntap add tap0 mode tap
  ip -n "$0" address add ${gatewayAddress}/24 dev tap0
  ip -n "$0" link set tap0 up`;

const savedTag = 'booted';

/** A Debian 13 server in QEMU. Its first NIC's only neighbor is a network namespace that leads nowhere. */
export class StockHost {
  readonly name: string;
  readonly directory: string;
  readonly #namespace: string;
  #machine: readonly string[] = [];
  #emulator: Emulator | undefined;

  /** The name must differ for each host of all tests. */
  constructor(name: string) {
    this.name = name;
    this.directory = describeTestDirectory(name);
    this.#namespace = path.basename(this.directory);
  }

  /** Resumes a host that has booted. Only the first call for a kind of CPU boots one. */
  async create(cpu: HostCpu): Promise<void> {
    const base = await provideHostDisk(cpu !== 'plain');
    const [program = '', ...first] = cpu === 'plain' ? ['qemu-system-x86_64'] : await provideHostQemu();
    this.#machine = [program, ...first, ...describeMachine(base, cpu)];
    await this.remove();
    await mkdir(this.directory, { recursive: true });
    await runCommand('cp', [`${base}/key`, this.directory]);
    await runCommand('sh', ['-ec', networkScript, this.#namespace]);
    const disk = path.join(this.directory, 'disk.qcow2');
    const recipe = [await runCommand(program, [...first, '--version']), ...this.#machine].join();
    const booted = await buildOnce('booted-host', recipe, 'qcow2', async (work) => {
      await runCommand('qemu-img', [
        'create',
        '-q',
        '-f',
        'qcow2',
        '-b',
        `${base}/disk.img`,
        '-F',
        'raw',
        disk,
      ]);
      await this.powerOn();
      await this.run('systemctl is-system-running --wait; sync');
      await this.#emulator?.saveAndQuit(savedTag);
      await runCommand('mv', [disk, path.join(work, 'out')]);
    });
    await runCommand('cp', [booted, disk]);
    await this.#start(['-loadvm', savedTag]);
    // The kernel's clock has stood still since the state was saved, unlike the RTC.
    await this.run('date -s "@$(cat /sys/class/rtc/rtc0/since_epoch)"');
  }

  /** Boots from the disk, and returns once sshd answers. */
  powerOn(): Promise<void> {
    return this.#start([]);
  }

  /** Kills the emulator, so all that the host's kernel has not written to its disk is lost. */
  async cutPower(): Promise<void> {
    await this.#emulator?.kill();
  }

  /** Plugs the second NIC into a bridge, until the power is cut. */
  async connect({
    namespace,
    bridge,
  }: {
    readonly namespace: string;
    readonly bridge: string;
  }): Promise<void> {
    const script = `ip -n "$0" link set ${clusterNic.tap} netns "$1" name "$2"; ip -n "$1" link set "$2" master "$3" up`;
    await runCommand('sh', ['-ec', script, this.#namespace, namespace, this.name, bridge]);
  }

  /** Installs the package, and those that were downloaded with the disk. */
  async install(deb: string): Promise<void> {
    await this.upload(deb);
    await this.run('DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends ./*.deb');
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

  /** Starts a server at the host's gateway. */
  startNeighbor(...command: readonly string[]): ChildProcess {
    return spawn('setpriv', ['--pdeathsig', 'KILL', 'nsenter', ...this.#inNamespace(...command)], {
      stdio: 'ignore',
    });
  }

  /** Lets `muster` reach the cluster that the host has founded. */
  async fetchKubeconfig(): Promise<void> {
    const text = await this.run('cat /var/lib/muster/admin.kubeconfig');
    await writeFile(path.join(this.directory, 'kubeconfig'), text, { mode: 0o600 });
  }

  muster(words: readonly string[], input = ''): Promise<string> {
    return this.#runClient([...musterProgram(), ...words], input);
  }

  kubectl(words: readonly string[], input = ''): Promise<string> {
    return this.#runClient([kubectlPath, `--cache-dir=${this.directory}/cache`, ...words], input);
  }

  /** Returns once sshd answers again, which is before the instances have started. */
  async reboot(): Promise<void> {
    const bootId = await this.readBootId();
    await this.run('systemd-run --on-active=1 systemctl reboot');
    await this.waitForBoot(bootId);
  }

  readBootId(): Promise<string> {
    return this.run('cat /proc/sys/kernel/random/boot_id');
  }

  waitForBoot(formerBootId: string): Promise<void> {
    return eventually('boot of the host', stepMs, async () => {
      await delay(1_000);
      if ((await this.readBootId()) === formerBootId) throw new Error('the host has not shut down');
    });
  }

  readConsole(): Promise<string> {
    return readFile(path.join(this.directory, 'console.log'), 'utf8');
  }

  async remove(): Promise<void> {
    await this.cutPower();
    await tryCommand('ip', ['netns', 'delete', this.#namespace]);
    await rm(this.directory, { recursive: true, force: true });
  }

  /** Clients run on this machine, where they start in a fraction of the time. */
  #runClient(command: readonly string[], input: string): Promise<string> {
    const env = { ...process.env, KUBECONFIG: path.join(this.directory, 'kubeconfig') };
    return runCommand('nsenter', this.#inNamespace(...command), { env, input, timeoutMs: stepMs });
  }

  async #start(words: readonly string[]): Promise<void> {
    this.#emulator = new Emulator(this.directory, this.#namespace, [...this.#machine, ...words]);
    await this.waitForBoot('');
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
