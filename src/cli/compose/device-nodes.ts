import { quote, type Setting } from './setting.ts';

const inEveryContainer = /^\/dev\/(full|fuse|net\/tun|null|random|tty|urandom|zero)$/;
/** The paths in /dev that hold files, sockets or symlinks. */
const ordinary = /^\/dev\/(disk|hugepages|log|mqueue|shm)(\/|$)/;

/** Whether the path is a device node or a directory of them. A disk is mounted with `nodev`, so they could not be opened. */
export function isDevicePath(path: string): boolean {
  return path.startsWith('/dev/') && !ordinary.test(path);
}

/** Reports a device of the host that the container does not get. */
export function reportSkippedDevice(source: string, target: string, { note }: Setting): void {
  if (source !== target || !inEveryContainer.test(source))
    note(`${quote(source)} is ignored; add a device of the type unix-char, unix-block, gpu or usb`);
}
