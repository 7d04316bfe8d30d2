import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock } from '../../base/clock.ts';
import { isAccessible } from '../../base/is-accessible.ts';
import { replaceFile } from '../../base/replace-file.ts';
import type { CommandRunner } from '../exec/command.ts';
import { HostError, isHostError } from '../exec/host-error.ts';
import { listDirectory } from '../exec/list-directory.ts';
import { readText } from '../exec/read-text.ts';
import { findService, stopService, type Service } from '../exec/service.ts';
import { buildServerConfig, knotUser } from './knot-config.ts';

export interface ServedZone {
  readonly name: string;
  readonly port: number;
  readonly peersConfig: string;
  /** The zone file's content. If it is undefined, the file is left unchanged. */
  readonly zoneFile: string | undefined;
}

const startMs = 10_000;

/** One Knot DNS serves all zones, and runs as long as there is a zone. Callers must not call it concurrently. */
export class ZoneServer {
  readonly directory: string;
  readonly #commands: CommandRunner;
  readonly #clock: Clock;
  readonly #service: Service;
  /** The contents that this process knows the running server to have loaded, by file name. */
  readonly #loaded = new Map<string, string>();

  constructor(commands: CommandRunner, clock: Clock, directory: string) {
    this.directory = directory;
    this.#commands = commands;
    this.#clock = clock;
    this.#service = {
      program: 'knotd',
      pidFile: join(directory, 'run/knot.pid'),
      mark: `--config=${join(directory, 'knot.conf')}`,
    };
  }

  /** Returns false while the zone has no content to serve. */
  async serve({ name, port, peersConfig, zoneFile }: ServedZone, signal: AbortSignal): Promise<boolean> {
    const text = zoneFile ?? (await readText(join(this.directory, `${name}.zone`)));
    if (text === '') return false;
    await this.#ensureRunning(port, signal);
    const isNew = this.#loaded.get(`${name}.zone`) !== text;
    if (isNew) await this.#write(`${name}.zone`, text);
    if (this.#loaded.get(`${name}.peers`) !== peersConfig) {
      await this.#write(`${name}.peers`, peersConfig);
      await this.#control(['reload'], signal).catch(async (error: unknown) => {
        // The file is removed, because it would keep every other zone from being loaded.
        await rm(join(this.directory, `${name}.peers`), { force: true });
        throw error;
      });
      this.#loaded.set(`${name}.peers`, peersConfig);
    }
    if (isNew) await this.#load(name, signal);
    this.#loaded.set(`${name}.zone`, text);
    return true;
  }

  async remove(name: string, signal: AbortSignal): Promise<void> {
    for (const file of [`${name}.peers`, `${name}.zone`]) {
      this.#loaded.delete(file);
      await rm(join(this.directory, file), { force: true });
    }
    if ((await listDirectory(this.directory)).some((file) => file.endsWith('.zone'))) {
      if ((await findService(this.#service)) !== undefined) await this.#control(['reload'], signal);
    } else await this.removeAll(signal);
  }

  async removeAll(signal: AbortSignal): Promise<void> {
    await stopService(this.#service, this.#clock, signal);
    await rm(this.directory, { recursive: true, force: true });
  }

  async #ensureRunning(port: number, signal: AbortSignal): Promise<void> {
    const config = buildServerConfig(this.directory, port);
    const isSame = (await readText(join(this.directory, 'knot.conf'))) === config;
    if (isSame && (await findService(this.#service)) !== undefined) return;
    if (!(await isAccessible('/usr/sbin/knotd')))
      throw new HostError('NotSupported', 'serving zones requires Knot DNS: apt-get install knot');
    await stopService(this.#service, this.#clock, signal);
    this.#loaded.clear();
    // Knot reads Muster's files through the directory's setgid group, and can write only below `run`.
    const install = (...args: readonly string[]) =>
      this.#commands.run(
        { program: 'install', args: ['--directory', `--group=${knotUser}`, ...args] },
        signal,
      );
    await install('--mode=2750', this.directory);
    await install('--mode=750', `--owner=${knotUser}`, join(this.directory, 'run'));
    await this.#write('knot.conf', config);
    await this.#commands.run({ program: 'knotd', args: [this.#service.mark, '--daemonize'] }, signal);
    await this.#untilAnswers(port, signal);
  }

  /** Knot detaches before it listens. */
  async #untilAnswers(port: number, signal: AbortSignal): Promise<void> {
    for (const untilMs = this.#clock.monotonicMs() + startMs; ;) {
      try {
        await this.#control(['status'], signal);
        return;
      } catch (cause) {
        if (!isHostError(cause, 'CommandFailed')) throw cause;
        const message = `starting Knot DNS: if port ${port} is in use, set another spec.zonePort in the Cluster`;
        if (this.#clock.monotonicMs() > untilMs) throw new HostError('InUse', message, { cause });
      }
      await this.#clock.sleep(100, signal);
    }
  }

  async #load(name: string, signal: AbortSignal): Promise<void> {
    await this.#control(['--blocking', 'zone-reload', name], signal).catch((cause: unknown) => {
      if (!isHostError(cause, 'CommandFailed')) throw cause;
      const advice = `a value in spec.records is invalid for its type; "knotc --config ${join(this.directory, 'knot.conf')} zone-check" shows the line`;
      throw new HostError('NotSupported', `loading zone ${name}: ${advice}`, { cause });
    });
  }

  #write(file: string, text: string): Promise<void> {
    return replaceFile(join(this.directory, file), text, 0o640);
  }

  #control(words: readonly string[], signal: AbortSignal): Promise<string> {
    return this.#commands.run(
      { program: 'knotc', args: [`--socket=${join(this.directory, 'run/ctl')}`, ...words] },
      signal,
    );
  }
}
