import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

interface Mount {
  readonly source: string;
  readonly directory: string;
  readonly type: string;
  readonly options: readonly string[];
  readonly isReadOnly: boolean;
}

/** Returns the mounts, oldest first. Reading them does not access any disk. */
export async function readMounts(): Promise<readonly Mount[]> {
  return (await readFile('/proc/self/mounts', 'utf8'))
    .trim()
    .split('\n')
    .map((line) => {
      const [source = '', directory = '', type = '', list = ''] = line.split(' ', 4).map(unescapeMountField);
      const options = list.split(',');
      return { source, directory, type, options, isReadOnly: options.includes('ro') };
    });
}

/** Returns the mount that contains a resolved path. */
export async function findMount(path: string): Promise<Mount | undefined> {
  return (await readMounts())
    .filter(({ directory }) => isAtOrBelow(path, directory))
    .toSorted((a, b) => a.directory.length - b.directory.length)
    .at(-1);
}

export function isAtOrBelow(path: string, directory: string): boolean {
  return `${path}/`.startsWith(join(directory, '/'));
}

export function unescapeMountField(word: string): string {
  return word.replaceAll(/\\(\d{3})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 8)));
}
