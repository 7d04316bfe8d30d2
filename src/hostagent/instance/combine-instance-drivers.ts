import { HostError } from '../exec/host-error.ts';
import type { InstanceDriver } from './driver.ts';
import type { MachineDriver } from './qemu/qemu-driver.ts';

/** Combines the container and VM drivers. A name belongs to one of them at a time, depending on its definition. */
export function combineInstanceDrivers(containers: InstanceDriver, machines: MachineDriver): InstanceDriver {
  const of = (name: string): InstanceDriver | MachineDriver => (machines.has(name) ? machines : containers);
  const lacking = (name: string, what: string): Promise<never> =>
    Promise.reject(new HostError('NotSupported', `${name} has no ${what}`));
  return {
    name: containers.name,
    list: async (signal) => [...(await containers.list(signal)), ...(await machines.list(signal))],
    async apply(step, signal) {
      if (step.action !== 'define') return of(step.name).apply(step, signal);
      const { name, machine } = step.spec;
      const [own, other] = machine === undefined ? [containers, machines] : [machines, containers];
      if ((await other.observe(name, signal)) !== undefined)
        throw new HostError(
          'InUse',
          `defining ${name}: this member has an instance of the other type with this name`,
        );
      return own.apply(step, signal);
    },
    supply: (name, ...rest) => of(name).supply(name, ...rest),
    observe: (name, ...rest) => of(name).observe(name, ...rest),
    readAddresses: (name, ...rest) => of(name).readAddresses(name, ...rest),
    readTcpSockets: (name) => of(name).readTcpSockets(name),
    isListening: (name, ...rest) => of(name).isListening(name, ...rest),
    readUsage: (name, ...rest) => of(name).readUsage(name, ...rest),
    describeRun: async (name, ...rest) => of(name).describeRun?.(name, ...rest),
    whileQuiesced: (name, ...rest) => of(name).whileQuiesced(name, ...rest),
    open: (name, ...rest) => of(name).open(name, ...rest),
    console: (name, ...rest) => of(name).console(name, ...rest),
    connect: (name, ...rest) => of(name).connect(name, ...rest),
    log: (name, ...rest) => of(name).log(name, ...rest),
    files: (name, ...rest) => of(name).files?.(name, ...rest) ?? lacking(name, 'files'),
    screen: (name, ...rest) => of(name).screen?.(name, ...rest) ?? lacking(name, 'screen'),
    memory: machines.memory,
    limitTogether: () => containers.limitTogether(),
    watchExits(onExit, signal) {
      containers.watchExits(onExit, signal);
      machines.watchExits(onExit, signal);
    },
  };
}
