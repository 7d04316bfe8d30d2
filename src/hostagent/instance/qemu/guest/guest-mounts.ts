import { isWithin, normalizePath } from '../../../../api/instance/device-paths.ts';
import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { quoteForShell } from '../../../../base/quote-for-shell.ts';
import { sha256Hex } from '../../../../base/sha256-hex.ts';
import type { DeviceSpec, DirectorySpec } from '../../../device/driver.ts';
import { defaultExecEnvironment } from '../../backend/default-exec-environment.ts';
import type { RuntimeSpec } from '../../driver.ts';
import type { GuestAgent } from './guest-agent.ts';
import { tmpfsSourceNameOf, type GuestFiles } from './guest-files.ts';

type MountedSpec = Pick<RuntimeSpec, 'devices' | 'fileDirectories'>;

const longestTag = 35;
const scriptMs = 15_000;

/** Returns the virtiofs tag that the guest mounts: `muster.srv.www` for /srv/www, or a digest if the path does not fit. */
export function virtiofsTagOf(path: string): string {
  const plain = `muster${path.replaceAll('/', '.')}`;
  if (/^[\w/-]+$/.test(path) && plain.length <= longestTag) return plain;
  return `muster-${sha256Hex(path).slice(0, 16)}`;
}

/** Returns a script that adds the missing mounts. `tries` gives the guest time to detect a new PCI device. */
export function buildGuestMountScript(
  devices: readonly DeviceSpec[],
  tries: number,
  fileDirectories: readonly string[] = [],
): string {
  const shares = devices
    .filter((device) => device.type === 'directory')
    .filter(({ isCutOff }) => isCutOff !== true)
    .toSorted(outermostFirst);
  const mounts = [
    ...shares.map(({ path }) => ({ path, tag: virtiofsTagOf(path) })),
    ...fileDirectories.map((path) => ({ path, tag: tmpfsSourceNameOf(path) })),
  ].toSorted(outermostFirst);
  const calls = shares.map(({ path, isReadOnly }) => {
    const nested = mounts
      .filter((one) => one.path !== path && isWithin(normalizePath(one.path), normalizePath(path)))
      .toReversed()
      .map((one) => ` ${one.tag} ${quoteForShell(one.path)}`);
    return `share ${virtiofsTagOf(path)} ${quoteForShell(path)} ${isReadOnly === true ? 'ro' : 'rw'}${nested.join('')}\n`;
  });
  if (calls.length === 0) return '';
  return `share() {
  left=${tries}
  # A mount whose card was pulled meanwhile is dead.
  ! grep -qF "$1 /" /proc/mounts || stat -f "$2" >/dev/null 2>&1 || umount -l "$2"
  ! grep -qF "$1 /" /proc/mounts || return 0
  until grep -qF "$1 /" /proc/mounts || said=$(mkdir -p "$2" 2>&1 && mount -t virtiofs -o "$3" "$1" "$2" 2>&1); do
    [ $((left -= 1)) -gt 0 ] || { echo "muster: $2 is not mounted: $said" >/dev/console; return; }
    sleep 0.2
  done
  # The new mount hides the nested ones. They are unmounted only now that it is known to work, and mounted again afterwards.
  [ $# -gt 3 ] || return 0
  tag=$1 path=$2 options=$3
  shift 3
  umount -l "$path"
  while [ $# -gt 0 ]; do
    ! grep -qF "$1 /" /proc/mounts || umount -l "$2"
    shift 2
  done
  mount -t virtiofs -o "$options" "$tag" "$path"
}
${calls.join('')}`;
}

function outermostFirst(a: { readonly path: string }, b: { readonly path: string }): number {
  return normalizePath(a.path) < normalizePath(b.path) ? -1 : 1;
}

function hasNestedFiles({ devices, fileDirectories = [] }: MountedSpec = { devices: [] }): boolean {
  return devices.some(
    (device) =>
      device.type === 'directory' &&
      fileDirectories.some((path) => isWithin(normalizePath(path), normalizePath(device.path))),
  );
}

/**
 * Mounts and unmounts directories through the guest agent. A failure is logged to the guest's console, and
 * blocks only briefly.
 */
export class GuestMounts {
  readonly #clock: Clock;
  readonly #agent: GuestAgent;
  readonly #readSpec: () => MountedSpec | undefined;
  readonly #files: Pick<GuestFiles, 'repeat'>;
  #last = Promise.resolve();
  #isDue = false;

  constructor(
    clock: Clock,
    agent: GuestAgent,
    files: Pick<GuestFiles, 'repeat'>,
    readSpec: () => MountedSpec | undefined,
  ) {
    this.#clock = clock;
    this.#agent = agent;
    this.#files = files;
    this.#readSpec = readSpec;
  }

  /** At most one run is queued, however often a guest reports that its agent has started. */
  mountAll(): Promise<void> {
    if (this.#isDue) return this.#last;
    this.#isDue = true;
    return this.#serially(() => {
      this.#isDue = false;
      return this.#describeMounts(25);
    });
  }

  /** Unmounts a directory that is already recorded as detached, and remounts the directories that were nested in it. */
  unmount({ path }: DirectorySpec): Promise<void> {
    const unmount = `! grep -qF "${virtiofsTagOf(path)} /" /proc/mounts || umount -l ${quoteForShell(path)}`;
    return this.#serially(() => `${unmount}\n${this.#describeMounts(1)}`);
  }

  #describeMounts(tries: number): string {
    const { devices = [], fileDirectories } = this.#readSpec() ?? {};
    return buildGuestMountScript(devices, tries, fileDirectories);
  }

  #serially(describe: () => string): Promise<void> {
    const work = async (): Promise<void> => {
      await this.#run(describe()).catch(() => undefined);
      if (hasNestedFiles(this.#readSpec())) this.#files.repeat();
    };
    return (this.#last = this.#last.then(work));
  }

  async #run(script: string): Promise<void> {
    if (script === '') return;
    using deadline = createDeadline(this.#clock, scriptMs, 'mounting in a guest');
    const program = {
      words: ['sh', '-c', script],
      environment: defaultExecEnvironment,
      directory: '/',
      user: 0,
      group: 0,
    };
    const session = await this.#agent.open(program, deadline.signal);
    session.stdin.end();
    await session.ended;
  }
}
