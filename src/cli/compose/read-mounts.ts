import { posix } from 'node:path';
import type { InstanceDeviceDisk } from '../../api/generated/instance.ts';
import { DocumentError } from '../../documents/document-error.ts';
import { MapFieldReader } from '../../documents/fields.ts';
import { readAsKubectl } from '../../documents/scalars.ts';
import { nameMount, toName } from '../instance/shared/docker-flags.ts';
import { isDevicePath, reportSkippedDevice } from './device-nodes.ts';
import {
  listItems,
  listUnhandledKeys,
  listTexts,
  quote,
  readText,
  type Project,
  type Rule,
  type Setting,
} from './setting.ts';
import { readSizeMib } from './units.ts';

interface Mount {
  readonly type: string;
  readonly source: string;
  readonly target: string;
  /** The mount options, as written in Compose's short syntax: `ro`, `z`, `size=1m`. */
  readonly options: readonly string[];
}

/** Docker's default is half of the host's memory, which is not known here. */
const defaultTmpfsSize = '1GiB';
/**
 * These options need no translation: Muster relabels nothing and copies nothing into a volume, and the caching options
 * are for Docker Desktop.
 */
const satisfiedOptions = /^(|r[ow]|[zZ]|cached|consistent|delegated|default|nocopy|r?private)$/;
const propagations = /^r?(shared|slave)$/;
/** These paths get no idmapped mount, because the kernel cannot map the owners on most of their file systems. */
const systemPaths = /^\/($|(dev|proc|sys|run|var\/run)(\/|$))/;

export function readVolumes(setting: Setting): void {
  for (const item of listItems(setting)) {
    const given =
      item.node.kind === 'mapping'
        ? readLongMount(new MapFieldReader(item.node, item.path))
        : readShortMount(readText(item));
    const mount = given.type === 'volume' ? resolveVolume(given, setting) : given;
    if (mount.type === 'tmpfs') addTmpfs(mount, setting);
    else if (mount.type === 'bind') addBind(mount, setting);
    else if (mount.type === 'volume') addVolume(mount, setting);
    else
      setting.note(
        `${quote(mount.target)} is ignored: write [SOURCE:]/PATH[:OPTIONS], or use the type bind, volume or tmpfs`,
      );
  }
}

export function readTmpfs(setting: Setting): void {
  for (const text of listTexts(setting)) {
    const [target = '', options = ''] = text.split(/:(.*)/s);
    addTmpfs({ target, options: options.split(',') }, setting);
  }
}

export function readShmSize(setting: Setting): void {
  addTmpfs({ target: '/dev/shm', options: [`size=${readText(setting)}`] }, setting);
}

/** Compose mounts the file of a secret or a config read-only. */
export function readFileMounts(section: 'configs' | 'secrets'): Rule {
  return (setting) => {
    for (const item of listItems(setting)) {
      const entry = item.node.kind === 'mapping' ? new MapFieldReader(item.node, item.path) : undefined;
      const name = entry?.requireText('source') ?? readText(item);
      const file = setting.project.fields.map(section).map(name).text('file');
      const target = posix.resolve(
        section === 'secrets' ? '/run/secrets' : '/',
        entry?.text('target') ?? name,
      );
      if (file === undefined)
        setting.note(
          `${quote(name)} is ignored: only one with a "file" in ${section} can be mounted${section === 'secrets' ? '; others need a value, and all of the service directly in /run/secrets' : ''}`,
        );
      else addBind({ source: file, target, options: ['ro'] }, setting, true);
      for (const key of entry === undefined ? [] : listUnhandledKeys(entry, ['source', 'target']))
        setting.note(`${key} is not supported; as in Compose, the file keeps its owner and mode`);
    }
  };
}

/** Returns the mount that a volume of the local driver represents, if its `driver_opts` name a directory or a tmpfs. */
export function findLocalMount(volume: MapFieldReader): Omit<Mount, 'target'> | undefined {
  const driver = volume.map('driver_opts');
  const isPlain = listUnhandledKeys(volume, ['driver', 'driver_opts', 'name']).length === 0;
  if (
    !isPlain ||
    (volume.text('driver') ?? 'local') !== 'local' ||
    listUnhandledKeys(driver, ['device', 'o', 'type']).length > 0
  )
    return undefined;
  const source = driver.text('device') ?? '';
  const options = (driver.text('o') ?? '').split(',');
  if (driver.text('type') === 'tmpfs') return { type: 'tmpfs', source: '', options };
  return options.includes('bind')
    ? { type: 'bind', source, options: options.filter((one) => one !== 'bind') }
    : undefined;
}

function resolveVolume(mount: Mount, { project, note }: Setting): Mount {
  const local = findLocalMount(project.fields.map('volumes').map(mount.source));
  if (local === undefined) return mount;
  if (local.type === 'tmpfs') note(`${mount.source} becomes a tmpfs, which services do not share`);
  return { ...mount, ...local, options: [...local.options, ...mount.options] };
}

function readShortMount(text: string): Mount {
  const [source = '', target, options = '', ...rest] = text.split(':');
  if (target === undefined) return { type: 'volume', source: '', target: source, options: [] };
  if (source === '' || rest.length > 0 || /^[a-z]:[\\/].*:[\\/]/i.test(text))
    return { type: '', source, target: text, options: [] };
  return { type: /^[./~]/.test(source) ? 'bind' : 'volume', source, target, options: options.split(',') };
}

function readLongMount(mount: MapFieldReader): Mount {
  const bind = mount.map('bind');
  const tmpfs = mount.map('tmpfs');
  const source = mount.text('source') ?? '';
  const options = [
    ...(mount.flag('read_only') === true ? ['ro'] : []),
    ...[mount.text('consistency'), bind.text('propagation'), bind.text('selinux')].filter(
      (word) => word !== undefined,
    ),
    ...listUnhandledKeys(tmpfs, []).map(
      (key) => `${key}=${key === 'mode' ? readMode(tmpfs) : tmpfs.requireText(key)}`,
    ),
    // `create_host_path` gets no note here: a missing source is never created, which the command reports once for all mounts.
    ...listUnhandledKeys(bind, ['create_host_path', 'propagation', 'selinux']).map((key) => `bind.${key}`),
    ...listUnhandledKeys(mount.map('volume'), ['nocopy']).map((key) => `volume.${key}`),
    ...listUnhandledKeys(mount.map('image'), []).map((key) => `image.${key}`),
  ];
  const type = mount.text('type') ?? (/^[./~]/.test(source) ? 'bind' : 'volume');
  return { type, source, target: mount.requireText('target'), options };
}

/** In the long syntax the mode is a YAML number, which is octal only with a leading zero. */
export function readMode(tmpfs: MapFieldReader): string {
  const mode = readAsKubectl(tmpfs.requireText('mode'));
  return typeof mode === 'number' ? mode.toString(8).padStart(3, '0') : tmpfs.requireText('mode');
}

/** Resolves a path of the computer that has the Compose file. */
export function resolvePath(path: string, { directory, home }: Pick<Project, 'directory' | 'home'>): string {
  return posix.resolve(directory, path.startsWith('~') ? posix.join(home, path.slice(1)) : path);
}

function addBind(
  { source: given, target, options }: Omit<Mount, 'type'>,
  setting: Setting,
  isPrivate = false,
): void {
  if (given === '') {
    setting.note(`${quote(target)} is ignored: its source is empty`);
    return;
  }
  const source = resolvePath(given, setting.project);
  if (source.length > 4_096)
    throw new DocumentError(setting.node, `${setting.path} has a path of more than 4096 characters`);
  if (isDevicePath(source)) {
    reportSkippedDevice(source, posix.resolve('/', target), setting);
    return;
  }
  const isReadOnly = readsOnly(options);
  // Without shifting, every file belongs to the user `nobody`: the application could neither write, nor read a private file.
  const isShifted =
    [isPrivate, !isReadOnly, !given.startsWith('/')].includes(true) && !systemPaths.test(source);
  const disk: InstanceDeviceDisk = {
    source,
    ...(isReadOnly && { readOnly: true }),
    ...(isShifted && { shifted: true }),
    ...(/^\/(|dev|sys|run|var\/run)$/.test(source) && { recursive: true }),
  };
  addDisk(target, { ...disk, ...readPropagation(disk, { options, target }, setting) }, setting);
  noteOptions(
    options.filter((option) => !propagations.test(option)),
    target,
    setting,
  );
  if (source.endsWith('/docker.sock'))
    setting.note(
      `${source} is mounted, but Muster does not have Docker's API; remove the mount unless Docker runs on the member`,
    );
}

/** A read-only or shifted disk cannot propagate the member's mounts, because a propagated mount would be neither. */
function readPropagation(
  { readOnly, shifted }: InstanceDeviceDisk,
  { options, target }: Pick<Mount, 'options' | 'target'>,
  { note }: Setting,
): InstanceDeviceDisk {
  const option = options.findLast((one) => propagations.test(one));
  if (option === undefined) return {};
  if (shifted === true || readOnly === true) {
    const kind = readOnly === true ? 'read-only' : 'shifted';
    note(
      `the option ${quote(option)} is not supported for a ${kind} disk; later mounts on the member do not appear in ${quote(target)}`,
    );
    return shifted === true ? {} : { recursive: true };
  }
  if (option.endsWith('shared'))
    note(`the option ${quote(option)} becomes rslave; mounts below ${quote(target)} do not reach the member`);
  return { propagation: 'rslave', recursive: true };
}

function addVolume({ source, target, options }: Mount, setting: Setting): void {
  const { note, project } = setting;
  if (source === '') {
    note(`${quote(target)} is ignored: without a named volume, its data stays on the root disk`);
    return;
  }
  if (!/^[A-Za-z0-9][\w.-]*$/.test(source)) {
    note(`${quote(source)} is ignored: it is not a volume's name; begin a directory with ./ or /`);
    return;
  }
  if (options.includes('volume.subpath')) {
    note(`${quote(target)} is ignored: volume.subpath is not supported`);
    return;
  }
  addDisk(target, { volume: toName(source), ...(readsOnly(options) && { readOnly: true }) }, setting);
  noteOptions(options, target, setting);
  if (!project.fields.map('volumes').hasKey(source))
    note(`${source} is not declared in volumes; create the StorageVolume ${toName(source)} yourself`);
}

function addTmpfs({ target, options }: Pick<Mount, 'options' | 'target'>, setting: Setting): void {
  const disk: InstanceDeviceDisk = { source: 'tmpfs:', size: defaultTmpfsSize, mode: '1777' };
  for (const option of options) {
    const [key = '', value = ''] = option.split('=');
    if (key === 'size' && readSizeMib(value) !== undefined) disk.size = readSizeMib(value);
    else if (/^mode=0?[0-7]{3,4}$/.test(option)) disk.mode = value.slice(-4);
    else if (/^[ug]id=\d+$/.test(option) && Number(value) <= 65_535)
      Object.assign(disk, { [key]: Number(value) });
    else if (!['', 'rw', 'exec', 'suid', 'dev'].includes(option)) noteOption(option, target, setting);
  }
  addDisk(target, disk, setting);
}

function readsOnly(options: readonly string[]): boolean {
  return options.findLast((option) => option === 'ro' || option === 'rw') === 'ro';
}

function addDisk(target: string, disk: InstanceDeviceDisk, { spec, note }: Setting): void {
  const path = posix.resolve('/', target);
  if (path === '/' || !target.startsWith('/'))
    note(`${quote(target)} is ignored: a mount needs an absolute path other than /`);
  else (spec.devices ??= {})[nameMount(path)] = { type: 'disk', disk: { ...disk, path } };
}

function noteOptions(options: readonly string[], target: string, setting: Setting): void {
  for (const option of options) if (!satisfiedOptions.test(option)) noteOption(option, target, setting);
}

function noteOption(option: string, target: string, { note }: Setting): void {
  note(`the option ${quote(option)} is not supported; ${quote(target)} is mounted without it`);
}
