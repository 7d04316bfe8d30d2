import { basename, dirname, join } from 'node:path';
import { quoteForShell } from '../../../base/quote-for-shell.ts';
import { findReleaseRoot } from '../../../base/release-root.ts';
import type {
  Attachment,
  Attachments,
  NicAttachment,
  NicSpec,
  ProxyAttachment,
  TmpfsAttachment,
  DatasetAttachment,
} from '../../device/driver.ts';
import type { Command } from '../../exec/command.ts';
import { formatFlags } from '../../exec/format-flags.ts';
import { HostError } from '../../exec/host-error.ts';
import { findHostPathLedger } from '../../shared/host-paths.ts';
import { buildLeaseCheck, leaseDirectoryOf } from '../../lease/lease-directory.ts';
import { portScriptCommand, portUndoCommand } from '../../network/port-script.ts';
import { rebootLoopGuardLines } from './count-boots.ts';
import { isSocketWithin, listMountPoints, sortForBoot } from './nested-attachments.ts';

/** The compiled `muster-plug`; `native/muster-plug/muster-plug.c` describes it. */
export const plugProgram = join(findReleaseRoot(import.meta.url), 'build', 'muster-plug');

export interface HotplugPaths {
  /** Holds the rules of each interface. */
  readonly ports: string;
  /** This container's directory. */
  readonly own: string;
  /** The directory that contains its root file system. */
  readonly volume: string;
}

/** Returns the command that plugs one attachment into a container. `pid` is the container's first process. */
export function plugCommand(
  attachment: Attachment,
  pid: string,
  { ports, own, volume }: HotplugPaths,
): Command {
  switch (attachment.kind) {
    case 'dataset':
      return delegateCommand(attachment, pid);
    case 'nic':
      return plugNicCommand(attachment, pid, ports);
    case 'directory': {
      const { base, source, target, followsMounts, isOptional, isReadOnly, isRecursive, isShifted } =
        attachment;
      const flags = formatFlags({
        // Rejects a source that is a device node, except at boot: an instance that was stored with such a disk must still start.
        n: pid !== pidOfHook,
        r: isReadOnly,
        i: isShifted,
        b: isRecursive,
        o: isOptional,
        s: followsMounts,
      });
      const { server } = attachment;
      if (server !== undefined)
        return {
          program: plugProgram,
          args: ['served', pid, flags, target, helperLockFileOf(server, own), ...server.words],
        };
      return withLedger(own, ['directory', pid, flags, base, source, target]);
    }
    case 'proxy': {
      const { side, listen, connect, isToNic, namesClient, natRules, mode = '755' } = attachment;
      const lock = helperLockFileOf(attachment, own);
      const words = [side, listen, connect, lock, formatFlags({ n: isToNic, p: namesClient }), mode];
      return withLedger(own, ['proxy', pid, ...words].concat(natRules ?? []));
    }
    case 'tpm': {
      const { stateFile, path, resourceManagerPath } = attachment;
      return {
        program: plugProgram,
        args: ['tpm', pid, volume, stateFile, helperLockFileOf(attachment, own), path, resourceManagerPath],
      };
    }
    case 'tmpfs':
      return { program: plugProgram, args: ['tmpfs', pid, ...listTmpfsWords(attachment)] };
    case 'node': {
      const { isBlock, major, minor, mode, uid, gid, target } = attachment;
      const numbers = [major, minor, mode, uid, gid].map(String);
      return { program: plugProgram, args: ['node', pid, isBlock ? 'b' : 'c', ...numbers, target] };
    }
  }
}

/** Passes the helper the file that records the granted directories. Its commands that open a host path need that file. */
function withLedger(own: string, args: readonly string[]): Command {
  return { program: plugProgram, args: ['ledger', findHostPathLedger(own), ...args] };
}

/** Makes a command that mounts or unmounts keep these other mounts. It then prints those below its target that are missing. */
export function withPreservedMounts({ program, args }: Command, paths: readonly string[]): Command {
  return { program, args: paths.length === 0 ? args : ['keeping', `${paths.length}`, ...paths, ...args] };
}

function listTmpfsWords({ sizeBytes, target, access }: TmpfsAttachment): readonly string[] {
  return [sizeBytes, target, ...(access ? [access.mode, access.uid, access.gid] : [])].map(String);
}

function plugNicCommand(nic: NicAttachment, pid: string, ports: string): Command {
  if (nic.isDirect === true) return portScriptCommand(ports, nic.hostName, pid);
  return { program: plugProgram, args: ['nic', pid, ...listNicWords(nic, ports)] };
}

/** Returns the commands that set the new MTU on both ends of an attached NIC. */
export function listMtuCommands({ id, mtu = 1_500, name }: NicSpec, pid: string): readonly Command[] {
  const setOn = (link: string) => ['link', 'set', 'dev', link, 'mtu', `${mtu}`];
  return [
    { program: 'nsenter', args: [`--net=/proc/${pid}/ns/net`, 'ip', ...setOn(name)] },
    { program: 'ip', args: setOn(id) },
  ];
}

function listNicWords(nic: NicAttachment, ports: string): readonly string[] {
  const { hostName, bridge = '', name, hwaddr, mtu = 0, isIsolated, queueLength, altName } = nic;
  const words = [hostName, bridge, name, hwaddr, `${mtu}`, join(ports, hostName)];
  if (isIsolated === true || queueLength !== undefined || altName !== undefined)
    words.push(formatFlags({ i: isIsolated }), `${queueLength ?? 0}`);
  return altName === undefined ? words : [...words, altName];
}

/** Returns the command that unplugs an attachment other than a NIC. */
export function unplugCommand(
  attachment: Exclude<Attachment, { kind: 'nic' }>,
  pid: string,
  { own }: HotplugPaths,
): Command {
  if (attachment.kind === 'dataset') return takeBackCommand(attachment, pid);
  if (attachment.kind === 'proxy') {
    const { listen, side } = attachment;
    const socket = hasSocketFile(attachment) ? [listen, ...(side === 'host' ? [] : [pid])] : [];
    return withLedger(own, ['unproxy', helperLockFileOf(attachment, own), ...socket]);
  }
  if (attachment.kind === 'tpm') {
    const { path, resourceManagerPath } = attachment;
    return {
      program: plugProgram,
      args: ['untpm', pid, helperLockFileOf(attachment, own), path, resourceManagerPath],
    };
  }
  return { program: plugProgram, args: ['unplug', pid, attachment.target] };
}

function hasSocketFile({ listen }: ProxyAttachment): boolean {
  return listen.startsWith('unix:') && !listen.startsWith('unix:@');
}

/** Returns the lock file of the process that serves a proxy, a TPM or a file system. It contains that process's PID. */
export function helperLockFileOf({ id }: Pick<ProxyAttachment, 'id'>, directory: string): string {
  return join(directory, `${id}.lock`);
}

/**
 * Returns the hook script that attaches a container's devices. liblxc runs it at every boot, including reboots from inside,
 * after creating the namespaces and before starting init. A container therefore always boots with its current devices.
 * liblxc runs it again when the container has exited but its namespaces still exist, to take back the host's resources.
 */
export function buildBootScript(attachments: Attachments, places: HotplugPaths, complaints: string): string {
  const sorted = sortForBoot(attachments);
  const mountPoints = sorted.flatMap(listMountPoints);
  const commands = sorted.map((attachment) => {
    const line = formatCommand(plugCommand(attachment, pidOfHook, places));
    if (attachment.kind !== 'proxy' || !isSocketWithin(attachment, mountPoints)) return line;
    // The boot must not fail if a mount leaves no place for the proxy's socket. The lock file then gets the hook's PID,
    // so the proxy counts as exited, and the agent attaches it again and reports the error.
    return `${line} || echo $$ >${quote(helperLockFileOf(attachment, places.own))}`;
  });
  const undoings = Object.values(attachments)
    .flat()
    .flatMap((one) => (one.kind === 'nic' && one.bridge === undefined ? [one.hostName] : []))
    .map((id) => `  ${formatCommand(portUndoCommand(places.ports, id))} "$net"`);
  const socketRemovals = Object.values(attachments)
    .flat()
    .filter((one) => one.kind === 'proxy')
    .filter((one) => one.side === 'host' && hasSocketFile(one))
    .map((one) => `  ${formatCommand(unplugCommand(one, pidOfHook, places))}`);
  return [
    '#!/bin/sh',
    usualPath,
    'if [ "$3" = stop ]; then',
    '  for word; do case $word in net:*) net=${word#net:} ;; esac; done',
    ...undoings,
    ...socketRemovals,
    '  exit 0',
    'fi',
    `exec 2>${quote(complaints)}`,
    rebootLoopGuardLines,
    buildLeaseCheck(join(leaseDirectoryOf(dirname(places.own)), basename(places.own))),
    'set -e',
    ...commands,
    '',
  ].join('\n');
}

function formatCommand({ program, args }: Command): string {
  return [program, ...args].map(quote).join(' ');
}

// liblxc itself runs with a shorter PATH: see `native/muster-lxc/muster-lxc.c`.
const usualPath = 'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
const pidOfHook = '$LXC_PID';

function quote(word: string): string {
  if (word === pidOfHook) return `"${word}"`;
  if (/[\n\r\0]/.test(word))
    throw new HostError('NotSupported', `attaching a device: ${JSON.stringify(word)} has a line break`);
  return quoteForShell(word);
}

// Shell fragments, each on one line as the boot script requires. $1 is the ZFS dataset, and $2 the container's first process.
const begin = 'export LC_ALL=C; dataset=$1; refuse() { echo "delegating $dataset: $1" >&2; exit 1; }';
const takeBack =
  'said=$(zfs unzone "/proc/$2/ns/user" "$1" 2>&1) || case $said in *"does not exist"*) ;; *) refuse "$said";; esac';
const checks = [
  '[ ! "/proc/$2/ns/user" -ef /proc/self/ns/user ] || refuse "a privileged container has all of ZFS with /dev/zfs"',
  'marks=$(zfs get -H -r -t filesystem -o value muster:pool "$1")',
  '! echo "$marks" | grep -qvx -e - || refuse "it belongs to a storage pool, or holds one; name one beside that"',
  // Without `zoned`, the host would mount the container's datasets at mount points that the container's root chose.
  '[ "$(zfs get -H -o value zoned "$1")" = on ] || refuse "on the member, run: zfs set zoned=on $1"',
];

function delegateCommand({ dataset }: DatasetAttachment, pid: string): Command {
  return describeScript([...checks, takeBack, 'exec zfs zone "/proc/$2/ns/user" "$1"'], dataset, pid);
}

/** Revokes the delegation. Also succeeds if the container does not have the dataset. */
function takeBackCommand({ dataset }: DatasetAttachment, pid: string): Command {
  return describeScript([takeBack], dataset, pid);
}

function describeScript(lines: readonly string[], ...args: readonly string[]): Command {
  return { program: 'sh', args: ['-ec', [begin, ...lines].join('; '), 'delegate', ...args] };
}
