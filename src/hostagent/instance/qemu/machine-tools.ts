import type { Clock } from '../../../base/clock.ts';
import type { CommandRunner } from '../../exec/command.ts';
import type { SessionRunner } from '../../exec/session.ts';
import type { InstanceHost } from '../instance-host.ts';
import type { MemberCgroup } from '../../cgroup/member-cgroup.ts';
import type { QmpMonitor } from './monitor.ts';
import type { Accelerator } from './cpu/cpu-model.ts';

export interface QemuDriverDeps {
  readonly commands: CommandRunner;
  readonly sessions: SessionRunner;
  readonly clock: Clock;
  readonly host: InstanceHost;
  /** The cgroup that the member's containers are in. */
  readonly cgroup: MemberCgroup;
  readonly findAccelerator: () => Promise<Accelerator>;
  /** This driver's own directory. */
  readonly directory: string;
  /** Holds a rules file for each interface. */
  readonly portsDirectory: string;
  /** Holds the DHCP leases of each network. */
  readonly networksDirectory: string;
}

/** The tools and paths of one VM. */
export interface MachineTools extends QemuDriverDeps {
  /** The root-only directory of its sockets, logs and state. */
  readonly home: string;
  readonly monitor: QmpMonitor;
}
