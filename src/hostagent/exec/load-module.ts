import { isAccessible } from '../../base/is-accessible.ts';
import type { CommandRunner } from './command.ts';

/**
 * The modules that must be loaded explicitly, each with a path that exists once it is loaded or built in. The
 * others load on first use: link types, file systems, nftables and device-mapper targets by alias, and fuse,
 * tun, loop and vfio by their static device nodes.
 */
const evidence = {
  br_netfilter: '/proc/sys/net/bridge',
  openvswitch: '/sys/module/openvswitch',
  rbd: '/sys/bus/rbd/devices',
  tpm_vtpm_proxy: '/dev/vtpmx',
  zfs: '/sys/module/zfs',
} as const;

export type KernelModule = keyof typeof evidence;

/** `present` means that the module was available before the call. */
export type ModuleState = 'loaded' | 'missing' | 'present';

/** Runs modprobe unless the module is there. The caller decides what a missing module means, so a failure is not thrown. */
export async function loadModule(
  commands: CommandRunner,
  name: KernelModule,
  signal: AbortSignal,
  exists: (path: string) => Promise<boolean> = isAccessible,
): Promise<ModuleState> {
  if (await exists(evidence[name])) return 'present';
  await commands.run({ program: 'modprobe', args: [name] }, signal).catch(() => signal.throwIfAborted());
  // The exit code is not reliable: "install NAME /bin/true" in modprobe.d succeeds and loads nothing.
  return (await exists(evidence[name])) ? 'loaded' : 'missing';
}
