import type { InstanceApplicationCapabilities } from '../generated/instance.ts';

/** The Linux capabilities. Each one's index is its number in the kernel. */
export const capabilityNames: readonly string[] = `
  CHOWN DAC_OVERRIDE DAC_READ_SEARCH FOWNER FSETID KILL SETGID SETUID SETPCAP LINUX_IMMUTABLE
  NET_BIND_SERVICE NET_BROADCAST NET_ADMIN NET_RAW IPC_LOCK IPC_OWNER SYS_MODULE SYS_RAWIO SYS_CHROOT SYS_PTRACE
  SYS_PACCT SYS_ADMIN SYS_BOOT SYS_NICE SYS_RESOURCE SYS_TIME SYS_TTY_CONFIG MKNOD LEASE AUDIT_WRITE
  AUDIT_CONTROL SETFCAP MAC_OVERRIDE MAC_ADMIN SYSLOG WAKE_ALARM BLOCK_SUSPEND AUDIT_READ PERFMON BPF
  CHECKPOINT_RESTORE`
  .trim()
  .split(/\s+/);

/** No container gets these capabilities, not even a privileged one. */
export const alwaysDroppedCapabilities: readonly string[] = [
  'MAC_ADMIN',
  'MAC_OVERRIDE',
  'SYS_MODULE',
  'SYS_RAWIO',
  'SYS_TIME',
];

/** Returns the numbers to remove from the bounding set. As in Docker, a name wins over ALL, and `add` over `drop`. */
export function listDroppedCapabilities({
  add = [],
  drop = [],
}: InstanceApplicationCapabilities = {}): readonly number[] {
  const added = new Set<string>(add);
  const dropped = new Set<string>(drop);
  const dropsAll = dropped.has('ALL') && !added.has('ALL');
  return capabilityNames.flatMap((name, number) =>
    (dropsAll || dropped.has(name)) && !added.has(name) ? number : [],
  );
}
