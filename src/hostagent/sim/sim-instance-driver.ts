import { createHash } from 'node:crypto';
import type { Clock } from '../../base/clock.ts';
import type { DeviceSpec, NicSpec } from '../device/driver.ts';
import { HostError } from '../exec/host-error.ts';
import type { SimHost, SimInstance, SimStore } from './sim-state.ts';
import { refuseConflictingDefinition } from '../instance/backend/refuse-conflicting-definition.ts';
import type {
  InstanceAddress,
  InstanceDriver,
  InstanceObservation,
  RuntimeSpec,
  InstanceStep,
  InstanceUsage,
} from '../instance/driver.ts';
import { createSimSessions } from './sim-sessions.ts';

/** Simulated instances: they start immediately, get an address from their network, and stop on request. */
export interface SimInstanceDriver extends InstanceDriver {
  /** Simulates a crash of the instance. */
  endInstance(name: string): Promise<void>;
}

export function createSimInstanceDriver(store: SimStore, clock: Clock): SimInstanceDriver {
  const watchers = new Set<(name: string) => void>();
  const end = async (name: string): Promise<void> => {
    const instance = store.host.instances.get(name);
    if (instance?.running === undefined) return;
    await store.change(() => {
      delete instance.running;
      delete instance.pid;
      delete instance.isFrozen;
    });
    for (const watcher of watchers) watcher(name);
  };
  return {
    name: 'lxc',
    list: () => Promise.resolve([...store.host.instances.keys()]),
    observe: (name) => Promise.resolve(observe(store.host.instances.get(name))),
    readAddresses: (name) => Promise.resolve(readAddresses(store.host, name)),
    readTcpSockets: () => Promise.resolve(''),
    isListening: () => Promise.resolve(true),
    readUsage: (name) => Promise.resolve(readUsage(store.host.instances.get(name), clock.now())),
    // A simulated instance has no processes or files that could get the values.
    supply: () => Promise.resolve(),
    async apply(step, signal) {
      signal.throwIfAborted();
      await applyStep(step);
    },
    ...createSimSessions((name) => {
      const instance = store.host.instances.get(name);
      if (instance === undefined) return undefined;
      return instance.running === undefined || instance.isFrozen === true ? 'Busy' : 'Ready';
    }),
    async whileQuiesced(_name, _mostMs, work) {
      await work();
      return true;
    },
    limitTogether: () => Promise.resolve([]),
    watchExits(onExit, signal) {
      watchers.add(onExit);
      signal.addEventListener('abort', () => watchers.delete(onExit), { once: true });
    },
    endInstance: end,
  };

  async function applyStep(step: InstanceStep): Promise<void> {
    switch (step.action) {
      case 'define':
        await define(store, step.spec);
        return;
      case 'start':
        await start(store, clock, step.name);
        return;
      case 'update':
      case 'plug':
      case 'unplug':
      case 'freeze':
      case 'thaw':
        await store.change(({ instances }) => {
          changeRunning(instances.get(step.name), step);
        });
        return;
      case 'requestStop':
        await requestStop(step.name);
        return;
      case 'kill':
        await end(step.name);
        return;
      case 'delete':
        await remove(store, step.name);
    }
  }

  async function requestStop(name: string): Promise<void> {
    await store.change(({ instances }) => {
      const instance = instances.get(name);
      if (instance?.running === undefined) return;
      instance.stopRequestedAtMs = clock.now();
      delete instance.isFrozen;
    });
    clock.after(0, () => void end(name));
  }
}

async function start(store: SimStore, clock: Clock, name: string): Promise<void> {
  const instance = store.host.instances.get(name);
  if (instance === undefined) throw new HostError('NotFound', `starting ${name}: it is not defined`);
  if (instance.running !== undefined) return;
  await store.change((host) => {
    instance.running = instance.spec;
    instance.pid = host.nextPid;
    instance.startedAtMs = clock.now();
    delete instance.stopRequestedAtMs;
    host.nextPid += 1;
  });
}

type ChangeStep = Extract<InstanceStep, { action: 'freeze' | 'plug' | 'thaw' | 'unplug' | 'update' }>;

function changeRunning(instance: SimInstance | undefined, step: ChangeStep): void {
  if (instance?.running === undefined) return;
  const { running, spec } = instance;
  switch (step.action) {
    case 'update':
      instance.running = { ...running, limits: spec.limits };
      return;
    case 'plug':
      instance.running = { ...running, devices: [...without(running.devices, step.device), step.device] };
      return;
    case 'unplug':
      instance.running = { ...running, devices: without(running.devices, step.device) };
      return;
    case 'freeze':
    case 'thaw':
      instance.isFrozen = step.action === 'freeze';
  }
}

function without(devices: readonly DeviceSpec[], { id }: DeviceSpec): readonly DeviceSpec[] {
  return devices.filter((device) => device.id !== id);
}

async function remove(store: SimStore, name: string): Promise<void> {
  if (store.host.instances.get(name)?.running !== undefined)
    throw new HostError('InUse', `deleting ${name}: it is running`);
  await store.change(({ instances }) => instances.delete(name));
}

async function define(store: SimStore, spec: RuntimeSpec): Promise<void> {
  const known = store.host.instances.get(spec.name);
  if (known !== undefined) refuseConflictingDefinition(known.spec, spec);
  await store.change(({ instances }) => {
    if (known === undefined) instances.set(spec.name, { spec });
    else known.spec = spec;
  });
}

function observe(instance: SimInstance | undefined): InstanceObservation | undefined {
  if (instance === undefined) return undefined;
  const { spec, running, pid, startedAtMs, stopRequestedAtMs, isFrozen = false } = instance;
  return {
    name: spec.name,
    uid: spec.uid,
    epoch: spec.epoch,
    spec,
    state: running === undefined ? 'Stopped' : 'Running',
    ...(pid === undefined ? {} : { pid }),
    ...(startedAtMs === undefined ? {} : { startedAtMs }),
    ...(stopRequestedAtMs === undefined ? {} : { stopRequestedAtMs }),
    ...(running === undefined ? {} : { runsWith: running }),
    isFrozen,
  };
}

/** Simulates a constant load of half a CPU. */
function readUsage(instance: SimInstance | undefined, nowMs: number): InstanceUsage | undefined {
  if (instance?.running === undefined) return undefined;
  const cpuSeconds = (nowMs - (instance.startedAtMs ?? nowMs)) / 2_000;
  const disk = { readBytes: 0, writtenBytes: 0 };
  return { cpuSeconds, memoryBytes: 64 * 1024 * 1024, processCount: 1, disk, interfaces: {} };
}

function readAddresses({ instances, networks }: SimHost, name: string): readonly InstanceAddress[] {
  const devices = instances.get(name)?.running?.devices ?? [];
  const nics = devices.filter((device) => device.type === 'nic');
  return nics.flatMap((nic) => {
    const network = networks.get(nic.network ?? nic.bridge ?? '');
    if (network?.gateway === undefined) return [];
    const address = network.hosts[nic.id]?.ipv4Address ?? simulatedDhcpAddressOf(network.gateway, nic);
    return [{ interface: nic.name, family: 'inet' as const, address }];
  });
}

/** Returns the same address for the same MAC address, as a DHCP server would. */
export function simulatedDhcpAddressOf(gateway: string, { hwaddr }: Pick<NicSpec, 'hwaddr'>): string {
  const [first, second, third] = gateway.split('.');
  const last = 2 + ((createHash('sha256').update(hwaddr).digest()[0] ?? 0) % 250);
  return `${first ?? ''}.${second ?? ''}.${third ?? ''}.${last}`;
}
