import { mkdir, readdir, rm, rmdir } from 'node:fs/promises';
import { join } from 'node:path';
import { isAccessible } from '../../../../base/is-accessible.ts';
import { replaceFile } from '../../../../base/replace-file.ts';
import { sha256Hex } from '../../../../base/sha256-hex.ts';
import { KeyedMutex } from '../../../../base/keyed-mutex.ts';
import type { CommandRunner } from '../../../exec/command.ts';
import { hostErrorFrom } from '../../../exec/host-error.ts';
import type { RuntimeSpec } from '../../driver.ts';
import { appArmorDirectory, type InstanceHost } from '../../instance-host.ts';
import { buildProfile, type AppArmorProfile } from './profiles.ts';

export interface ConfinementDeps {
  readonly commands: CommandRunner;
  readonly host: InstanceHost;
  /** The container driver's directory. */
  readonly directory: string;
}

const liblxcCache = '/var/cache/lxc/apparmor';
const compileTimeoutMs = 120_000;

/** Loads the AppArmor profiles of containers, and gives each container a policy namespace. Does nothing without AppArmor. */
export class Confinement {
  readonly #deps: ConfinementDeps;
  readonly #turns = new KeyedMutex();

  constructor(deps: ConfinementDeps) {
    this.#deps = deps;
  }

  /** Returns the label for the container's processes. */
  async prepare(spec: RuntimeSpec, signal: AbortSignal): Promise<string | undefined> {
    const { appArmor } = this.#deps.host;
    if (appArmor === undefined) return undefined;
    const profile = buildProfile(spec, appArmor);
    await this.#turns.take(profile.name, signal, () => this.#load(profile, signal));
    if (!appArmor.canStack) return profile.name;
    // In a namespace of its own the container sees itself as unconfined, which nested container managers expect.
    const namespace = this.#namespaceOf(spec.name);
    await mkdir(namespacePath(namespace), { recursive: true }).catch((error: unknown) => {
      throw hostErrorFrom(error, `creating the AppArmor namespace of ${spec.name}`);
    });
    return `${profile.name}//&:${namespace}:`;
  }

  /** Removes what the host holds for a container that is being deleted. */
  async remove(name: string): Promise<void> {
    if (this.#deps.host.appArmor === undefined) return;
    // The AppArmor namespace exists only if the container has started since the host booted.
    await rmdir(namespacePath(this.#namespaceOf(name))).catch(() => undefined);
    await this.#removeGeneratedProfiles();
  }

  async #load({ name, text }: AppArmorProfile, signal: AbortSignal): Promise<void> {
    const loaded = await readdir(join(appArmorDirectory, 'policy', 'profiles')).catch(() => []);
    if (loaded.some((entry) => entry.startsWith(`${name}.`))) return;
    const file = join(this.#deps.directory, name);
    // The parser's cache is valid as long as it is newer than the source.
    if (!(await isAccessible(file))) await replaceFile(file, text);
    const args = ['--replace', '--write-cache', file];
    await this.#deps.commands.run({ program: 'apparmor_parser', args, timeoutMs: compileTimeoutMs }, signal);
  }

  /** Up to 0.2.0 liblxc generated a profile for each container, and never removed the compiled file. */
  async #removeGeneratedProfiles(): Promise<void> {
    const suffix = `_<${this.#deps.directory.replaceAll('/', '-')}>`;
    const files = await readdir(liblxcCache, { recursive: true }).catch(() => []);
    for (const file of files) if (file.endsWith(suffix)) await rm(join(liblxcCache, file), { force: true });
  }

  #namespaceOf(name: string): string {
    return `muster-${sha256Hex(join(this.#deps.directory, name)).slice(0, 16)}`;
  }
}

function namespacePath(namespace: string): string {
  return join(appArmorDirectory, 'policy', 'namespaces', namespace);
}
