import { createHmac, randomBytes } from 'node:crypto';
import { mkdir, readFile, rm, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { isAccessible } from '../../../base/is-accessible.ts';
import { memoize } from '../../../base/memoize.ts';
import { replaceFile } from '../../../base/replace-file.ts';
import { systemCodeOf } from '../../../base/system-code-of.ts';
import type { CommandRunner } from '../../exec/command.ts';
import { HostError } from '../../exec/host-error.ts';
import type { CloudSeed, InputFile, InputValues } from '../driver.ts';

const valuesFile = 'values.json';
// The size allows for two generations of the values at their size limits, in each of their formats,
// and for a VM's config drive.
const mountOptions = 'size=64m,mode=700,nodev,nosuid';

/**
 * A tmpfs in an instance's directory, for every file that has a value of a Secret or ConfigMap. It outlives musterd, and is
 * unmounted when the instance has stopped.
 */
export class SecretFilesTmpfs {
  readonly directory: string;
  /** A file with `NAME=VALUE` and a NUL for each variable. `muster-lxc` and `muster-session` read it. */
  readonly environmentFile: string;

  constructor(home: string) {
    this.directory = join(home, 'inputs');
    this.environmentFile = join(this.directory, 'environment');
  }

  /** Stores the values and returns the result. A part that `given` lacks keeps its previous value. */
  async write(commands: CommandRunner, given: InputValues, signal: AbortSignal): Promise<InputValues> {
    if (!(await this.#isMounted())) {
      await mkdir(this.directory, { recursive: true, mode: 0o700 });
      const args = ['-t', 'tmpfs', '-o', mountOptions, 'muster-inputs', this.directory];
      await commands.run({ program: 'mount', args }, signal);
      if (!(await this.#isMounted()))
        throw new HostError('NotSupported', `mounting a tmpfs at ${this.directory}: it did not appear`);
    }
    const before = await this.read();
    const values: InputValues = {
      environment: given.environment ?? before?.environment,
      seed: given.seed ?? before?.seed,
      directories: given.directories.map(({ path, files }) => ({
        path,
        files: files ?? before?.directories.find((old) => old.path === path)?.files,
      })),
    };
    const text = JSON.stringify(values);
    if (text === JSON.stringify(before)) return values;
    const variables = Object.entries(values.environment ?? {}).map(([name, value]) => `${name}=${value}\0`);
    await replaceFile(this.environmentFile, variables.join(''));
    await replaceFile(join(this.directory, valuesFile), text);
    return values;
  }

  async read(): Promise<InputValues | undefined> {
    try {
      return JSON.parse(await readFile(join(this.directory, valuesFile), 'utf8')) as InputValues; // this class wrote the file
    } catch (error) {
      // A SyntaxError is not rethrown, because its message would quote secret values.
      if (systemCodeOf(error) === 'ENOENT' || error instanceof SyntaxError) return undefined;
      throw error;
    }
  }

  async remove(commands: CommandRunner, signal: AbortSignal): Promise<void> {
    if (!(await isAccessible(this.directory))) return;
    if (await this.#isMounted())
      await commands.run({ program: 'umount', args: ['--lazy', this.directory] }, signal);
    await rm(this.directory, { recursive: true, force: true });
  }

  async #isMounted(): Promise<boolean> {
    if (!(await isAccessible(this.directory))) return false;
    const [own, parent] = await Promise.all([stat(this.directory), stat(dirname(this.directory))]);
    return own.dev !== parent.dev;
  }
}

// The name is an HMAC, because any user in the instance can list it, and could test password guesses against a plain digest.
const generationKey = randomBytes(32);

/** Returns the name of the directory that holds this version of the files. */
export const nameVersionDirectory = memoize(
  (files: readonly InputFile[]): string =>
    `..${createHmac('sha256', generationKey).update(JSON.stringify(files)).digest('hex').slice(0, 16)}`,
);

/** Overlays the referenced files on a seed, and adds the SSH keys to its meta-data. */
export function withSeedInputs<Seed extends CloudSeed>(seed: Seed, inputs: InputValues['seed']): Seed {
  if (inputs === undefined) return seed;
  const keys = `${seed['meta-data']?.toString().trimEnd() ?? ''}\npublic-keys: ${JSON.stringify(inputs.sshKeys)}\n`;
  return { ...seed, ...inputs.files, ...(inputs.sshKeys.length > 0 && { 'meta-data': keys }) };
}
