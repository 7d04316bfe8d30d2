import type { DatasetAttachment } from '../../device/driver.ts';
import type { Command } from '../../exec/command.ts';

// The boot script needs each of these on one line. $1 is the dataset, and $2 is the container's first process.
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

export function delegateCommand({ dataset }: DatasetAttachment, pid: string): Command {
  return describeScript([...checks, takeBack, 'exec zfs zone "/proc/$2/ns/user" "$1"'], dataset, pid);
}

/** Revokes the delegation. Also succeeds if the container does not have the dataset. */
export function takeBackCommand({ dataset }: DatasetAttachment, pid: string): Command {
  return describeScript([takeBack], dataset, pid);
}

function describeScript(lines: readonly string[], ...args: readonly string[]): Command {
  return { program: 'sh', args: ['-ec', [begin, ...lines].join('; '), 'delegate', ...args] };
}
