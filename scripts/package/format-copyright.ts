// Whose work is in the package, with the licence of each in its own words.
import { readdir, readFile } from 'node:fs/promises';
import path from 'node:path';

import { root } from '../root.ts';
import { listBundled, readManifest } from './list-bundled.ts';

export const ownCopyright = `Muster
Copyright: the authors of Muster
License: Apache-2.0, whose text is in /usr/share/common-licenses/Apache-2.0
`;

const preface = `${ownCopyright}
muster-guest and muster-launch contain the GNU C Library, copyright the Free Software Foundation, Inc., under the licence in
/usr/share/common-licenses/LGPL-2.1. The field Built-Using of this package names its source.

The programs and the web page contain what follows.
`;

export async function formatCopyright(tree: string, release: string): Promise<string> {
  const node = path.join(root, 'node_modules', `node-linux-${process.arch}`);
  const directories = [node, ...(await listBundled(tree, release))];
  const notices = await Promise.all(directories.toSorted().map(formatNotice));
  return [preface, ...new Set(notices)].join(`\n${'-'.repeat(78)}\n`);
}

async function formatNotice(directory: string): Promise<string> {
  const { name, version, license = 'see below' } = await readManifest(directory);
  const files = (await readdir(directory)).filter((file) => /^(licen[sc]e|copying|notice)/i.test(file));
  const texts = await Promise.all(files.map((file) => readFile(path.join(directory, file), 'utf8')));
  return [`${name} ${version}\nLicense: ${license}\n`, ...texts].join('\n').replaceAll('\r', '');
}
