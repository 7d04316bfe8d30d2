// Bundles the web page into build/web, which members serve, and holds it to its limits of size.
import { mkdir, readdir, readFile, rename, rm, stat, utimes, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { promisify } from 'node:util';
import { brotliCompress, constants, gzip } from 'node:zlib';

import { build, type Metafile } from 'esbuild';

import { root } from './root.ts';

const directory = path.join(root, 'build', 'web');
const assets = path.join(directory, 'assets');
const limits = { firstLoadBytes: 100_000, lazyPartBytes: 150_000 };
const keptMs = 24 * 3_600_000;

/** What a browser needs before it can show anything: the entry, all that this imports at once, and its styles. */
function listFirstLoad({ outputs }: Metafile): readonly string[] {
  const [entry = ''] = Object.entries(outputs).find(([, one]) => one.entryPoint === 'web/main.tsx') ?? [];
  const found = new Set([entry]);
  for (const file of found)
    for (const imported of outputs[file]?.imports ?? [])
      if (imported.kind === 'import-statement') found.add(imported.path);
  return [...found, outputs[entry]?.cssBundle ?? ''].map((file) => path.basename(file));
}

function formatTag(name: string, index: number): string {
  const url = `/ui/assets/${name}`;
  if (name.endsWith('.css')) return `<link rel="stylesheet" href="${url}" />`;
  return index === 0
    ? `<script type="module" src="${url}"></script>`
    : `<link rel="modulepreload" href="${url}" />`;
}

/** Answers its size after gzip. A name has the hash of its content, so what is there already is right. */
async function writeAsset(name: string, content: Uint8Array): Promise<number> {
  const file = path.join(assets, name);
  const forms = {
    '.gz': () => promisify(gzip)(content, { level: 9 }),
    '.br': () => promisify(brotliCompress)(content, { params: { [constants.BROTLI_PARAM_QUALITY]: 9 } }),
    '': () => Promise.resolve(content),
  };
  const now = new Date();
  for (const [ending, make] of Object.entries(forms))
    await utimes(file + ending, now, now).catch(async () => replaceFile(file + ending, await make()));
  return (await stat(`${file}.gz`)).size;
}

/** Members serve the directory meanwhile. */
async function replaceFile(file: string, content: string | Uint8Array): Promise<void> {
  await writeFile(`${file}.${process.pid}`, content);
  await rename(`${file}.${process.pid}`, file);
}

/** A page that is open loads some of its parts late, so those of the last builds stay for a day. */
async function removeOldAssets(): Promise<void> {
  for (const name of await readdir(assets)) {
    const file = path.join(assets, name);
    if ((await stat(file)).mtimeMs < Date.now() - keptMs) await rm(file);
  }
}

const { metafile, outputFiles } = await build({
  absWorkingDir: root,
  entryPoints: ['web/main.tsx'],
  outdir: assets,
  entryNames: '[name]-[hash]',
  chunkNames: '[name]-[hash]',
  bundle: true,
  splitting: true,
  minify: true,
  format: 'esm',
  target: 'es2024',
  legalComments: 'eof',
  metafile: true,
  write: false,
  logLevel: 'warning',
});
await mkdir(assets, { recursive: true });
const sizes = new Map<string, number>();
for (const { path: file, contents } of outputFiles)
  sizes.set(path.basename(file), await writeAsset(path.basename(file), contents));

const first = listFirstLoad(metafile);
const firstLoadBytes = first.reduce((sum, name) => sum + (sizes.get(name) ?? 0), 0);
const lazyPartBytes = Math.max(...[...sizes].map(([name, bytes]) => (first.includes(name) ? 0 : bytes)));
const said = `first load ${firstLoadBytes} bytes, largest later part ${lazyPartBytes}, after gzip`;
if (firstLoadBytes > limits.firstLoadBytes || lazyPartBytes > limits.lazyPartBytes)
  throw new Error(
    `the web page is too large: ${said}; the limits are ${Object.values(limits).join(' and ')}`,
  );

const template = await readFile(path.join(root, 'web', 'index.html'), 'utf8');
await writeFile(path.join(directory, 'sizes.json'), JSON.stringify({ firstLoadBytes, lazyPartBytes }));
await replaceFile(
  path.join(directory, 'index.html'),
  template.replace('<!-- assets -->', first.map(formatTag).join('\n    ')),
);
await removeOldAssets();
console.log(`build: bundled the web page: ${said}`);
