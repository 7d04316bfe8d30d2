import type { DatasetAttachment } from '../../device/driver.ts';
import type { Command } from '../../exec/command.ts';

// Each on one line, as the boot script takes them. $1 is the dataset, and $2 the container's first process.
const begin = 'export LC_ALL=C; dataset=$1; refuse() { echo "delegating $dataset: $1" >&2; exit 1; }';
const takeBack =
  'said=$(zfs unzone "/proc/$2/ns/user" "$1" 2>&1) || case $said in *"does not exist"*) ;; *) refuse "$said";; esac';
const checks = [
  '[ ! "/proc/$2/ns/user" -ef /proc/self/ns/user ] || refuse "a privileged container has all of ZFS with /dev/zfs"',
  'marks=$(zfs get -H -r -t filesystem -o value muster:pool "$1")',
  '! echo "$marks" | grep -qvx -e - || refuse "it belongs to a storage pool, or holds one; name one beside that"',
  // Without it, the member would mount what root inside has made wherever that one says.
  '[ "$(zfs get -H -o value zoned "$1")" = on ] || refuse "on the member, run: zfs set zoned=on $1"',
];

export function delegateCommand({ dataset }: DatasetAttachment, pid: string): Command {
  return describeScript([...checks, takeBack, 'exec zfs zone "/proc/$2/ns/user" "$1"'], dataset, pid);
}

/** Also of one that it does not have. */
export function takeBackCommand({ dataset }: DatasetAttachment, pid: string): Command {
  return describeScript([takeBack], dataset, pid);
}

function describeScript(lines: readonly string[], ...args: readonly string[]): Command {
  return { program: 'sh', args: ['-ec', [begin, ...lines].join('; '), 'delegate', ...args] };
}
