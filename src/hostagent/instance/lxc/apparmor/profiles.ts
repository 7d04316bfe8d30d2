import { sha256Hex } from '../../../../base/sha256-hex.ts';
import type { RuntimeSpec } from '../../driver.ts';
import type { AppArmorSupport } from '../../instance-host.ts';

export interface AppArmorProfile {
  /** The profile's name changes with its rules, so that an upgrade leaves the profile of running containers alone. */
  readonly name: string;
  readonly text: string;
}

/**
 * Whether mounts are restricted. A privileged container could escape through those that nesting and systemd's
 * sandboxes need.
 */
export function restrictsMounts({
  isPrivileged,
  isNesting,
}: Pick<RuntimeSpec, 'isNesting' | 'isPrivileged'>): boolean {
  return isPrivileged === true && isNesting !== true;
}

/** All containers of a kind share one profile. liblxc's generated profiles contain the container's name, so each start compiled one. */
export function buildProfile(
  spec: Pick<RuntimeSpec, 'isNesting' | 'isPrivileged'>,
  { hasVersion4 }: Pick<AppArmorSupport, 'hasVersion4'>,
): AppArmorProfile {
  const [kind, rules] = restrictsMounts(spec)
    ? ['privileged', listPrivilegedRules()]
    : ['container', listContainerRules(hasVersion4)];
  const body = rules.map((rule) => `  ${rule}\n`).join('');
  const name = `muster-${kind}-${sha256Hex(body).slice(0, 8)}`;
  const head = `profile ${name} flags=(attach_disconnected,mediate_deleted)`;
  return { name, text: `#include <tunables/global>\n${head} {\n${body}}\n` };
}

/** The distribution's rules for privileged LXC containers, and the mounts that only liblxc's generated profile allows. */
function listPrivilegedRules(): readonly string[] {
  const propagations = ['slave', 'shared', 'private', 'unbindable'].flatMap((type) => [type, `r${type}`]);
  return [
    '#include <abstractions/lxc/container-base>',
    'mount fstype=cgroup -> /sys/fs/cgroup/**,',
    'mount fstype=cgroup2 -> /sys/fs/cgroup/**,',
    ...propagations.map((type) => `mount options=(rw,make-${type}) -> /,`),
    ...listPathsOutside(['dev', 'proc', 'sys']).map((source) => `mount options=(rw,rbind) ${source},`),
  ];
}

/**
 * There are no rules for single files below /proc/sys and /sys, which a mount elsewhere would bypass. They would also break
 * runc, which opens /proc/sys through a detached mount: AppArmor mistakes that path for one below /sys.
 */
function listContainerRules(hasVersion4: boolean): readonly string[] {
  const allowed = ['capability', 'dbus', 'file', 'network', 'unix', 'ptrace', 'signal'];
  const mounts = ['mount', 'umount', 'pivot_root'];
  const readOnly = ['/proc/bus/**', '/proc/sys/fs/**'];
  const hidden = [
    ...['/proc/acpi/**', '/proc/kcore', '/proc/sysrq-trigger'],
    ...['/sys/firmware/efi/efivars/**', '/sys/kernel/debug/{,**}'],
  ];
  return [
    ...[...allowed, ...mounts, ...(hasVersion4 ? ['userns'] : [])].map((rule) => `${rule},`),
    ...readOnly.map((path) => `deny ${path} wklx,`),
    ...hidden.map((path) => `deny ${path} rwklx,`),
    // Denies access to the extra proc and sysfs mounts, which only enable nested ones: see `uncovered` in lxc-config.ts.
    'deny /dev/.lxc/{proc,sys}/** rw,',
    'deny mount options=(ro,remount) -> /,',
    'deny mount options=(ro,remount,silent) -> /,',
  ];
}

/** Globs for all but these top-level directories, whose initials differ. AppArmor has no negation in allow rules. */
function listPathsOutside(names: readonly string[]): readonly string[] {
  const initials = names.map((name) => name.charAt(0)).join('');
  const prefixes = names.flatMap((name) =>
    Array.from(name, (_, index) => {
      const next = name.charAt(index + 1);
      return name.slice(0, index + 1) + (next === '' ? '?' : `[^${next}]`);
    }),
  );
  return [`[^${initials}]`, ...prefixes].map((prefix) => `/${prefix}*{,/**}`);
}
