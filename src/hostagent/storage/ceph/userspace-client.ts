import { listDirectory } from '../../exec/list-directory.ts';
import { readText } from '../../exec/read-text.ts';
import { readLogin } from './ceph-login.ts';
import { commandTimeoutMs, wholeDiskTimeoutMs } from './ceph-tools.ts';
import type { Mapping, RbdClient } from './rbd-client.ts';

// Exempts the daemon from the OOM killer, if the host allows that.
const openScript = `
place=$1; shift
umask 077
{ echo -1000 >/proc/self/oom_score_adj; } 2>/dev/null
: >"$place" && qemu-storage-daemon --daemonize --pidfile "$place.pid" "$@" && exec losetup --find --show --direct-io=on -- "$place"
`;

// All data is written by now. A clean exit notifies Ceph, which would otherwise wait 30 s for the client.
const closeScript = `
[ -z "$2" ] || losetup --detach "$2" || exit
if [ -n "$3" ]; then
  kill "$3"
  for _ in $(seq 500); do [ -e "/proc/$3/exe" ] && sleep 0.02 || break; done
  [ ! -e "/proc/$3/exe" ] || kill -KILL "$3"
fi
umount --lazy --no-canonicalize -- "$1" 2>/dev/null
exec rm -f -- "$1" "$1.pid"
`;

/** qemu-storage-daemon exports the image as a file, which backs a loop device. Like instances, it outlives musterd. */
export const userspaceClient: RbdClient = {
  async find({ place }) {
    const loops = (await listDirectory('/sys/block')).filter((name) => name.startsWith('loop'));
    const files = await Promise.all(
      loops.map((loop) => readFleeting(`/sys/block/${loop}/loop/backing_file`)),
    );
    const found = loops[files.indexOf(place)];
    return found === undefined ? undefined : `/dev/${found}`;
  },
  isServing: async (mapping) => (await findServer(mapping)) !== undefined,
  async open({ files, image, namespace, osdPool, place, pool, signal }) {
    const { configFile: conf, user } = readLogin(pool.settings?.ceph);
    const disk = {
      driver: 'rbd',
      pool: osdPool,
      namespace,
      image,
      conf,
      user,
      discard: 'unmap',
      cache: { direct: true },
    };
    const file = { type: 'fuse', id: 'file', mountpoint: place, writable: true, 'allow-other': 'off' };
    const format = (part: object): string => JSON.stringify({ ...part, 'node-name': 'disk' });
    const args = ['-c', openScript, 'open', place, '--blockdev', format(disk), '--export', format(file)];
    return (await files.run('sh', args, signal, commandTimeoutMs)).trim();
  },
  async resize({ files, place, signal }, device, sizeBytes) {
    await files.run('truncate', [`--size=${sizeBytes}`, '--', place], signal, wholeDiskTimeoutMs);
    await files.run('losetup', ['--set-capacity', device], signal, commandTimeoutMs);
  },
  async close(mapping, device = '') {
    const { files, place, signal } = mapping;
    await files.run(
      'sh',
      ['-c', closeScript, 'close', place, device, (await findServer(mapping)) ?? ''],
      signal,
      commandTimeoutMs,
    );
  },
};

/** Returns the daemon's PID, or undefined if it has exited or the PID was reused. */
async function findServer({ place }: Mapping): Promise<string | undefined> {
  const pid = (await readText(`${place}.pid`)).trim();
  return pid !== '' && (await readText(`/proc/${pid}/cmdline`)).includes(`\0${place}.pid\0`)
    ? pid
    : undefined;
}

/** Devices may disappear while they are read. */
async function readFleeting(path: string): Promise<string> {
  return (await readText(path).catch(() => '')).trim();
}
