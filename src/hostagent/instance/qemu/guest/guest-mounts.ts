import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { quoteForShell } from '../../../../base/quote-for-shell.ts';
import { sha256Hex } from '../../../../base/sha256-hex.ts';
import type { DeviceSpec, DirectorySpec } from '../../../device/driver.ts';
import { usualEnvironment } from '../../backend/usual-environment.ts';
import type { GuestAgent } from './guest-agent.ts';

const longestTag = 35;
const scriptMs = 15_000;

/** Returns the virtiofs tag that the guest mounts: `muster.srv.www` for /srv/www, or a digest if the path does not fit. */
export function tagOf(path: string): string {
  const plain = `muster${path.replaceAll('/', '.')}`;
  if (/^[\w/-]+$/.test(path) && plain.length <= longestTag) return plain;
  return `muster-${sha256Hex(path).slice(0, 16)}`;
}

/** Returns a script that adds the missing mounts. `tries` gives the guest time to detect a new PCI device. */
export function describeMounts(devices: readonly DeviceSpec[], tries: number): string {
  const calls = devices
    .filter((device) => device.type === 'directory')
    .filter(({ isCutOff }) => isCutOff !== true)
    .toSorted((a, b) => (a.path < b.path ? -1 : 1))
    .map(
      ({ path, isReadOnly }) =>
        `share ${tagOf(path)} ${quoteForShell(path)} ${isReadOnly === true ? 'ro' : 'rw'}\n`,
    );
  if (calls.length === 0) return '';
  return `share() {
  left=${tries}
  # A mount whose card was pulled meanwhile is dead.
  ! grep -qF "$1 /" /proc/mounts || stat -f "$2" >/dev/null 2>&1 || umount -l "$2"
  until grep -qF "$1 /" /proc/mounts || said=$(mkdir -p "$2" 2>&1 && mount -t virtiofs -o "$3" "$1" "$2" 2>&1); do
    [ $((left -= 1)) -gt 0 ] || { echo "muster: $2 is not mounted: $said" >/dev/console; return; }
    sleep 0.2
  done
}
${calls.join('')}`;
}

/**
 * Mounts and unmounts directories through the guest agent. A failure is logged to the guest's console, and
 * blocks only briefly.
 */
export class GuestMounts {
  readonly #clock: Clock;
  readonly #agent: GuestAgent;
  readonly #listDevices: () => readonly DeviceSpec[];
  #last = Promise.resolve();
  #isDue = false;

  constructor(clock: Clock, agent: GuestAgent, listDevices: () => readonly DeviceSpec[]) {
    this.#clock = clock;
    this.#agent = agent;
    this.#listDevices = listDevices;
  }

  /** At most one run is queued, however often a guest reports that its agent has started. */
  mountAll(): Promise<void> {
    if (this.#isDue) return this.#last;
    this.#isDue = true;
    return this.#inTurn(() => {
      this.#isDue = false;
      return describeMounts(this.#listDevices(), 25);
    });
  }

  unmount({ path }: DirectorySpec): Promise<void> {
    return this.#inTurn(
      () => `! grep -qF "${tagOf(path)} /" /proc/mounts || umount -l ${quoteForShell(path)}`,
    );
  }

  #inTurn(describe: () => string): Promise<void> {
    return (this.#last = this.#last.then(() => this.#run(describe())).catch(() => undefined));
  }

  async #run(script: string): Promise<void> {
    if (script === '') return;
    using deadline = createDeadline(this.#clock, scriptMs, 'mounting in a guest');
    const program = {
      words: ['sh', '-c', script],
      environment: usualEnvironment,
      directory: '/',
      user: 0,
      group: 0,
    };
    const session = await this.#agent.open(program, deadline.signal);
    session.stdin.end();
    await session.ended;
  }
}
