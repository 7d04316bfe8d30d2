import { execFile } from 'node:child_process';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';
import { lxdPrograms } from '../old-hosts/old-programs.ts';

/** One server, and the names in which it must differ from another on the same host. */
export interface Side {
  readonly lxdDirectory: string;
  /** For the client's configuration, and the files of the lines. */
  readonly home: string;
  readonly image: string;
  readonly names: Readonly<Record<'LAN' | 'NET' | 'POOL', string>>;
  readonly octet: number;
  /** The directory with `lxc`, if that is not LXD's. */
  readonly programs?: string;
  /** Runs the client in a network namespace. */
  readonly launcher?: readonly string[];
}

/** What differs from run to run. */
const varying = [
  [/^.*\r(?!\n)/gm, ''],
  [/^(If this is your first time|To start your first|Or for a virtual machine).*\n+/gm, ''],
  [/\b[0-9a-f]{64}\b(?! +-)/g, 'FINGERPRINT'],
  [/(?<=published,|box,|fingerprint: )[0-9a-f]{12}\b/g, 'FINGERPRINT'],
  [/\b10\.\d+\.\d+\.\d+\b/g, 'ADDRESS'],
  [/^PID: \d+/gm, 'PID: N'],
  // lxc adds this only if an operation fails after it has read it once.
  [/^Try `(lxc|incus) info --show-log .*\n/gm, ''],
  [/ +$/gm, ''],
] as const;

/** Returns the exit code and the normalized output, with standard error merged into it. */
export async function runLine(
  { lxdDirectory, home, image, names, octet, programs = lxdPrograms, launcher = [] }: Side,
  line: string,
): Promise<string> {
  await mkdir(home, { recursive: true });
  const env = {
    PATH: `${programs}:/usr/bin:/bin`,
    HOME: home,
    LXD_DIR: lxdDirectory,
    LXD_CONF: path.join(home, 'config'),
    ...names,
    IMAGE: image,
    OCTET: String(octet),
  };
  const { code, output } = await new Promise<{ code: unknown; output: string }>((resolve) => {
    const script = `exec 2>&1 </dev/null\n${line}`;
    execFile('env', [...launcher, 'sh', '-c', script], { cwd: home, env, timeout: 90_000 }, (error, stdout) =>
      resolve({ code: error?.code ?? error?.signal ?? 0, output: stdout }),
    );
  });
  let text = output;
  for (const [pattern, replacement] of varying) text = text.replace(pattern, replacement);
  for (const [variable, name] of Object.entries(names))
    text = text.replaceAll(new RegExp(`\\b${name}\\b(?!:)`, 'g'), `$${variable}`);
  return `exit ${String(code)}\n${text.trim()}`.trim();
}
