import { appendFileSync, existsSync, readFileSync } from 'node:fs';
import path from 'node:path';

import { systemClock, type Clock } from '../../../src/base/clock.ts';
import { HostError } from '../../../src/hostagent/exec/host-error.ts';
import type { Host, HostDeps } from '../../../src/hostagent/host/host.ts';
import type { InstanceDriver, RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import {
  createSimInstanceDriver,
  simulatedDhcpAddressOf,
} from '../../../src/hostagent/sim/sim-instance-driver.ts';
import { createSimLeaseWatchdog } from '../../../src/hostagent/lease/sim-guard.ts';
import type { NetworkDriver } from '../../../src/hostagent/network/driver.ts';
import type { NetworkPolicies } from '../../../src/hostagent/network/policies.ts';
import { createSimHost } from '../../../src/hostagent/sim/create-sim-host.ts';
import type { SimHost, SimStore } from '../../../src/hostagent/sim/sim-state.ts';
import { nameSnapshot } from '../../../src/hostagent/storage/content/tree-entries.ts';
import type { StorageDriver, StorageStep } from '../../../src/hostagent/storage/driver.ts';
import type { VolumeWriters } from '../../../src/hostagent/storage/driver.ts';
import { volumesDirectory } from '../../../src/hostagent/storage/pool-files.ts';
import { grantedPath } from '../scene.ts';
import { logFile } from '../world.ts';
import type { Daemon } from './daemon.ts';
import type { Machine, Site } from './machine.ts';
import { Owner } from './virtual-time.ts';

const filling = new Set<StorageStep['action']>([
  'createSnapshot',
  'createVolume',
  'rebuildVolume',
  'restoreSnapshot',
]);

/** An update takes no time, and so does a reboot, if the host of the simulation happens to need one. */
const packages: NonNullable<Host['packages']> = {
  isPackagedService: () => Promise.resolve(true),
  readBootId: () => Promise.resolve(`${performance.now()}`),
  observeUpdate: () => Promise.resolve({ state: 'Succeeded' }),
  beginUpdate: () => Promise.resolve(),
  reboot: () => Promise.resolve(),
};

/** What a host keeps without musterd: instances, their guard and network rules. It adds delays and faults to the simulated drivers. */
export class Kernel {
  readonly state: SimHost = { instances: new Map(), networks: new Map(), nextPid: 1_000 };
  /** The ACLs and forwards in force, by network. */
  readonly policies = new Map<string, NetworkPolicies | undefined>();
  isPoolFull = false;
  isPoolSlow = false;
  /** A freeze ends with the daemon that asked for it. */
  readonly #freezes = new Set<{ readonly name: string; readonly daemon: Daemon }>();
  readonly #machine: Machine;
  readonly #site: Site;
  readonly #store: SimStore = { host: this.state, change: (change) => Promise.try(change, this.state) };
  #boot: ReturnType<Kernel['boot']>;

  constructor(machine: Machine, site: Site) {
    this.#machine = machine;
    this.#site = site;
    this.#boot = this.boot();
  }

  private boot() {
    const owner = new Owner();
    const clock: Clock = { ...systemClock, after: (ms, callback) => owner.after(ms, callback) };
    // The driver's only timer is the guest's shutdown.
    const slow: Clock = { ...clock, after: (_ms, callback) => owner.after(this.#drawMs(2_000), callback) };
    const instances = createSimInstanceDriver(this.#store, slow);
    return {
      owner,
      instances,
      guard: createSimLeaseWatchdog(clock, (name) => void instances.endInstance(name)),
    };
  }

  halt(): void {
    this.#boot.owner.kill();
    for (const [name, { spec }] of this.state.instances) this.state.instances.set(name, { spec });
    this.state.networks.clear();
    this.policies.clear();
    this.#boot = this.boot();
  }

  listRunning(): readonly RuntimeSpec[] {
    return [...this.state.instances.values()].flatMap(({ running }) => running ?? []);
  }

  isFrozen({ name }: RuntimeSpec): boolean {
    return this.#freezes.values().some((one) => one.name === name && one.daemon === this.#machine.daemon);
  }

  /** Returns the directory that a running instance has at each mount point. */
  listMounts({ rootfs, devices }: RuntimeSpec): ReadonlyMap<string, string> {
    const mounts = devices.filter((device) => device.type === 'directory');
    return new Map([
      ['/', rootfs],
      ...mounts.map((one) => [one.path, path.join(one.base, one.source)] as const),
    ]);
  }

  /** Appends to the log in a guest's directory, and returns all of it. Undefined if the guest's write fails. */
  append(directory: string, line: string): string | undefined {
    const holder = path.join(directory, '..', 'holder');
    const isFenced = existsSync(holder) && readFileSync(holder, 'utf8') !== this.#machine.name;
    if (isFenced || !existsSync(directory) || (this.isPoolFull && line !== '')) return undefined;
    appendFileSync(path.join(directory, logFile), line);
    return readFileSync(path.join(directory, logFile), 'utf8');
  }

  async openHost(deps: HostDeps, daemon: Daemon): Promise<Host> {
    const host = await createSimHost(deps, this.#store);
    const storage = Object.entries(host.storage).map(([name, driver]) => [name, this.#wrapStorage(driver)]);
    return {
      ...host,
      storage: Object.fromEntries(storage) as Host['storage'],
      networks: { bridge: this.#wrapNetwork(host.networks.bridge) },
      instances: this.#wrapInstances(daemon),
      guard: this.#boot.guard,
      packages,
    };
  }

  /** Most delays are short, and a few are long enough for other actions to begin meanwhile. */
  #drawMs(maxMs: number): number {
    return 5 + Math.floor(this.#site.random.next() ** 2.5 * maxMs);
  }

  #wrapInstances(daemon: Daemon): InstanceDriver {
    const { instances } = this.#boot;
    return {
      ...instances,
      apply: async (step, signal) => {
        await systemClock.sleep(this.#drawMs(step.action === 'start' ? 1_000 : 50), signal);
        await instances.apply(step, signal);
        if (step.action === 'start' || step.action === 'plug') this.#site.onGuestChange();
        await systemClock.sleep(this.#drawMs(20));
      },
      whileQuiesced: async (name, maxMs, work) => {
        this.#writeInOrder();
        const freeze = { name, daemon };
        this.#freezes.add(freeze);
        using stack = new DisposableStack();
        stack.defer(() => void this.#freezes.delete(freeze));
        stack.defer(daemon.after(maxMs, () => this.#freezes.delete(freeze)));
        await work();
        return this.#freezes.has(freeze);
      },
      watchExits: (onExit, signal) =>
        instances.watchExits((name) => daemon.after(1, () => onExit(name)), signal),
    };
  }

  #wrapStorage(driver: StorageDriver): StorageDriver {
    const isFull = (): boolean => this.isPoolFull && driver.name !== 'ceph';
    const requireSpace = (): void => {
      if (isFull()) throw new HostError('NoSpace', 'writing to the pool: No space left on device');
    };
    return {
      ...driver,
      measure: async (pool, signal) => {
        const { totalBytes } = await driver.measure(pool, signal);
        return { totalBytes, usedBytes: isFull() ? totalBytes : 0 };
      },
      apply: async (pool, step, signal, report) => {
        await systemClock.sleep(this.#drawMs(filling.has(step.action) ? 4_000 : 100), signal);
        if (filling.has(step.action)) requireSpace();
        this.#requireUnused(pool.source, step.action, findReplaced(step, driver.name === 'ceph'));
        await driver.apply(pool, this.#watchCapture(step), signal, report);
        await systemClock.sleep(this.#drawMs(50));
      },
      receive: async (pool, reception, signal, report) => {
        await systemClock.sleep(this.#drawMs(8_000), signal);
        requireSpace();
        this.#requireUnused(pool.source, 'receive', reception.volume);
        await driver.receive(pool, reception, signal, report);
        await systemClock.sleep(this.#drawMs(2_000), signal);
      },
    };
  }

  /** Guests write before each freeze and each disk, so a missing or interrupted freeze always shows. */
  #watchCapture(step: StorageStep): StorageStep {
    if (step.action !== 'createSnapshot' || step.writers === undefined) return step;
    const { writers } = step;
    const pause: VolumeWriters['pause'] = (fix, how) =>
      writers.pause(async () => {
        await systemClock.sleep((this.isPoolSlow ? 65_000 : 0) + this.#drawMs(200));
        this.#writeInOrder();
        await fix();
        this.#site.onCapture(this.#machine.name, nameSnapshot(step));
      }, how);
    return { ...step, writers: { ...writers, pause } };
  }

  #writeInOrder(): void {
    for (const guest of this.listRunning().filter((one) => !this.isFrozen(one)))
      for (const [at, directory] of this.listMounts(guest))
        if (at !== grantedPath) this.append(directory, `at ${performance.now()}\n`);
  }

  #requireUnused(source: string, action: string, volume: string | undefined): void {
    const rootfs = path.join(source, volumesDirectory, volume ?? '', 'rootfs');
    const user = this.listRunning().find((spec) => [...this.listMounts(spec).values()].includes(rootfs));
    if (user !== undefined)
      this.#site.onMisuse(`${this.#machine.name} ran ${action} on ${volume} while ${user.name} used it`);
  }

  #wrapNetwork(driver: NetworkDriver): NetworkDriver {
    const plans = new Map<string, () => void>();
    const listNics = (name: string) => {
      const { hosts = {}, gateway = '' } = this.state.networks.get(name) ?? {};
      return Object.values(hosts).flatMap(
        ({ id, owner, hwaddr, ipv4Address = simulatedDhcpAddressOf(gateway, { hwaddr }) }) =>
          owner === undefined
            ? []
            : { ...owner, id, hwaddr, addresses: [ipv4Address], otherAddresses: [], routes: [] },
      );
    };
    const interfaces = new Map<string, string>();
    return {
      ...driver,
      async apply(network, step, signal) {
        await driver.apply(network, step, signal);
        // As on a bridge, a NIC has its ACLs before it is attached.
        plans.get(network.name)?.();
      },
      putPolicies: (network, plan) => {
        interfaces.set(network.name, network.interface);
        plans.set(network.name, () => this.policies.set(network.name, plan(listNics(network.interface))));
        return Promise.try(() => plans.get(network.name)?.());
      },
      listNics: (name) => (interfaces.has(name) ? listNics(interfaces.get(name) ?? '') : undefined),
    };
  }
}

/** Returns the volume that must not be in use during the step. A shared volume that is in use refuses to be detached. */
function findReplaced(step: StorageStep, isShared: boolean): string | undefined {
  if (step.action === 'deleteVolume' || (step.action === 'detachVolume' && isShared)) return step.name;
  const isReplacing =
    step.action === 'rebuildVolume' || step.action === 'renameVolume' || step.action === 'restoreSnapshot';
  return isReplacing ? step.volume : undefined;
}
