import { readdirSync, readFileSync } from 'node:fs';

export interface LoopDevice {
  /** As `/dev/loop0`. */
  readonly device: string;
  /** Is "/" once the file's mount has been detached. */
  readonly file: string;
}

/** Reads sysfs, because `losetup` also opens each device, which may wait for a server that has stopped. */
export function listLoopDevices(): readonly LoopDevice[] {
  // A glob does not follow the links in /sys/block.
  return readdirSync('/sys/block')
    .map((name) => ({ device: `/dev/${name}`, file: readBackingFile(name) }))
    .filter(({ file }) => file !== '');
}

/** Call it before anything below the directory is unmounted. Afterwards, nothing shows whose a device was. */
export function listLoopDevicesBelow(directory: string): readonly string[] {
  return listLoopDevices()
    .filter(({ file }) => file.startsWith(`${directory}/`))
    .map(({ device }) => device);
}

/** A device may go away at any moment. */
function readBackingFile(name: string): string {
  try {
    return readFileSync(`/sys/block/${name}/loop/backing_file`, 'utf8').trim();
  } catch {
    return '';
  }
}
