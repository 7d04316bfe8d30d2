// `npm run bench:files`: what oversized files cost each reader, and what one changed file costs a manifests directory [--out FILE].
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { cpus, loadavg, tmpdir } from 'node:os';
import path from 'node:path';

import { readFlags } from '../scripts/read-flags.ts';
import { measureChange } from './files/measure-change.ts';
import { measureRefusals } from './files/measure-refusals.ts';
import { startMember } from './files/start-member.ts';

const flags = readFlags({ out: { type: 'string', default: 'docs/benchmarks/files.md' } });
const load = (loadavg()[0] ?? 0).toFixed(2);
await using stack = new AsyncDisposableStack();
const root = await mkdtemp(path.join(tmpdir(), 'muster-bench-files-'));
stack.defer(() => rm(root, { recursive: true, force: true }));
const member = stack.use(await startMember(root));
const refusals = await measureRefusals(member, root);
const change = await measureChange(member);

const page = `# Reading files

Written by \`npm run bench:files\`; ${cpus().length} cores, load average ${load} at the start. One member with simulated drivers.

## Input beyond the limits

Seconds until the input is refused, and the peak resident memory of the process in MB. For a directory and for Git, that is the whole \`musterd\`; the time includes the
0.3 s for which it waits for further changes, or the fetch. The inputs are 50 MB of keys, 100,000 nested lists, and ten levels of nine aliases each.
kubectl runs \`label --local\`, and is ended after 20 s.

${refusals}

## One changed file in a directory

Each file holds one ConfigMap. Seconds of CPU that \`musterd\` uses until the change is stored and it is idle again; the median of five changes.
For comparison, kubectl applies the same directory server-side.

${change}
`;
await writeFile(flags.out, page);
console.log(page);
