import type { Clock } from '../../../../base/clock.ts';
import { createDeadline } from '../../../../base/deadline.ts';
import { describeError } from '../../../../base/describe-error.ts';
import { quoteForShell } from '../../../../base/quote-for-shell.ts';
import { sha256Hex } from '../../../../base/sha256-hex.ts';
import { HostError } from '../../../exec/host-error.ts';
import { buildFileOperationArgs } from '../../backend/file-work.ts';
import { nameVersionDirectory } from '../../backend/secret-files-tmpfs.ts';
import { defaultExecEnvironment } from '../../backend/default-exec-environment.ts';
import type { InputFile, InputValues, InstanceObservation } from '../../driver.ts';
import type { GuestAgent } from './guest-agent.ts';
import type { GuestProgram } from './guest-session.ts';

const deliveryMs = 120_000;

/** Returns the source name of the tmpfs that holds a directory of `spec.files`. */
export function tmpfsSourceNameOf(path: string): string {
  return `muster-files-${sha256Hex(path).slice(0, 16)}`;
}

/** Has the guest agent write `spec.files` to a tmpfs in the VM. It works in the background: a guest can be slow, or hang. */
export class GuestFiles {
  readonly #clock: Clock;
  readonly #agent: GuestAgent;
  /** By path. A directory without files keeps what the guest has. */
  #wanted: InputValues['directories'] = [];
  /** The generation that the guest has, by path. */
  #delivered = new Map<string, string>();
  #failure: string | undefined;
  #isBusy = false;

  constructor(clock: Clock, agent: GuestAgent) {
    this.#clock = clock;
    this.#agent = agent;
  }

  /** Returns `InstanceObservation.pendingFiles`. */
  observe(): Pick<InstanceObservation, 'pendingFiles'> {
    return this.#findDue() === undefined ? {} : { pendingFiles: { failure: this.#failure } };
  }

  /** `paths` are the directories that the VM was started with. A path that `directories` lacks is emptied. */
  update(paths: readonly string[], directories: InputValues['directories']): void {
    this.#wanted = paths.map((path) => directories.find((one) => one.path === path) ?? { path, files: [] });
    void this.#deliver();
  }

  /** Forgets the values, when the VM has stopped. */
  clear(): void {
    this.#wanted = [];
    this.repeat();
  }

  /** Delivers all files again, because the guest may have rebooted. */
  repeat(): void {
    this.#delivered = new Map();
    this.#failure = undefined;
    void this.#deliver();
  }

  #findDue(): { readonly path: string; readonly files: readonly InputFile[] } | undefined {
    for (const { path, files } of this.#wanted)
      if (files !== undefined && this.#delivered.get(path) !== nameVersionDirectory(files))
        return { path, files };
    return undefined;
  }

  /** Sends the pending files to the guest. After a failure, the next `update` or `repeat` tries again. */
  async #deliver(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    for (let due = this.#findDue(); due !== undefined; due = this.#findDue()) {
      const delivered = this.#delivered;
      try {
        await this.#publish(due.path, due.files);
        delivered.set(due.path, nameVersionDirectory(due.files));
        this.#failure = undefined;
      } catch (error) {
        // If the guest agent has restarted during the failed delivery, try again with the new agent.
        if (delivered !== this.#delivered) continue;
        this.#failure = `${due.path}: ${describeError(error)}`;
        break;
      }
    }
    this.#isBusy = false;
  }

  /** Uses the same layout as in a container. Contents travel on standard input, and never in arguments. */
  async #publish(path: string, files: readonly InputFile[]): Promise<void> {
    using deadline = createDeadline(this.#clock, deliveryMs, 'writing files in the guest');
    const directory = quoteForShell(path);
    const generation = nameVersionDirectory(files);
    const tag = tmpfsSourceNameOf(path);
    const run = (doing: string, script: string): Promise<void> =>
      this.#run(
        doing,
        { words: ['sh', '-ec', script], environment: defaultExecEnvironment, directory: '/' },
        deadline.signal,
      );
    await run(
      'mounting a tmpfs',
      `mkdir -p ${directory}
grep -q '^${tag} ' /proc/mounts || mount -t tmpfs -o mode=755,size=16m,nodev,nosuid ${tag} ${directory}
cd ${directory}; mkdir -p -m 755 ${generation}`,
    );
    for (const { name, base64, mode, uid, gid } of files) {
      const words = buildFileOperationArgs({
        action: 'put',
        path: `${path}/${generation}/${name}`,
        makesParents: false,
        owner: { mode, user: uid, group: gid },
        required: ['user', 'group'],
      });
      await this.#run(
        `writing ${name}`,
        { isFiles: true, words },
        deadline.signal,
        Buffer.from(base64, 'base64'),
      );
    }
    await run(
      'switching to the new files',
      `cd ${directory}; rm -f ..new; ln -s ${generation} ..new; mv -fT ..new ..data
for file in ..data/* ..data/.[!.]*; do
  [ ! -e "$file" ] || [ -L "./\${file#*/}" ] || ln -s "$file" "./\${file#*/}"
done
for file in ./* ./.[!.]*; do [ -e "$file" ] || rm -f "$file"; done
for old in ..?*; do case $old in ..data | ${generation}) ;; *) rm -rf "$old" ;; esac; done`,
    );
  }

  /** The guest's output stays out of the error, and so out of the status. */
  async #run(doing: string, program: GuestProgram, signal: AbortSignal, input?: Buffer): Promise<void> {
    const session = await this.#agent.open(program, signal);
    session.stdout.resume();
    session.stderr.resume();
    session.stdin.end(input);
    const code = await session.ended;
    if (code !== 0) throw new HostError('CommandFailed', `${doing} failed in the guest with code ${code}`);
  }
}
