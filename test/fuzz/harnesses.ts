import { mkdir, rm, writeFile } from 'node:fs/promises';
import path from 'node:path';

import { runCommand, tryCommand } from '../../scripts/lab/run-command.ts';
import { root } from '../../scripts/root.ts';
import { blocksSeeds, fuseSeeds, proxySeeds, raftSeeds, tarSeeds, type Seeds } from './seeds.ts';

export interface Harness {
  /** Its source is `test/fuzz/native/NAME.c`. */
  readonly name: string;
  readonly seeds: Seeds;
  /** Further sources and libraries. */
  readonly links?: readonly string[];
  readonly maxBytes: number;
  /** The executions in `npm run test:full`. */
  readonly shortRuns: number;
  /** Functions of the product that every run must reach. */
  readonly reaches: readonly string[];
}

const engine = (name: string): string => path.join(root, `native/muster-dqlite/${name}.c`);

export const harnesses: readonly Harness[] = [
  {
    name: 'tar',
    seeds: tarSeeds,
    maxBytes: 8192,
    shortRuns: 1000,
    reaches: ['read_records', 'unpack_file', 'skip', 'pack_link', 'tar_add_record'],
  },
  {
    name: 'blocks',
    seeds: blocksSeeds,
    links: ['-lcrypto'],
    maxBytes: 1024,
    shortRuns: 500,
    reaches: ['send_file', 'write_block', 'tell_digests'],
  },
  {
    name: 'proxy',
    seeds: proxySeeds,
    maxBytes: 256,
    shortRuns: 3000,
    reaches: ['parse_address', 'pump', 'name_client', 'pass_datagram', 'answer_datagram'],
  },
  { name: 'fuse', seeds: fuseSeeds, maxBytes: 128, shortRuns: 5000, reaches: ['act_as_fusermount'] },
  {
    name: 'raft-streams',
    seeds: raftSeeds,
    links: [...['members', 'sockets', 'voters'].map(engine), '-lssl', '-lcrypto'],
    maxBytes: 8192,
    shortRuns: 300,
    reaches: ['parse_member', 'take_connection', 'is_welcome', 'deliver', 'carry'],
  },
];

export interface FuzzResult {
  /** The report of libFuzzer, if it found a fault. */
  readonly fault: string | undefined;
  readonly executions: number;
  /** The covered and total edges of each function of the product that was reached. */
  readonly edges: ReadonlyMap<string, readonly [covered: number, total: number]>;
}

/**
 * Compiles a harness and runs it in `build/fuzz/NAME`, where a failing input is saved. A run of `seconds` has a random seed and
 * continues the corpus of the last one. Without them, the run has a fixed seed and length, and starts from the seeds alone.
 */
export async function fuzz(harness: Harness, seconds?: number): Promise<FuzzResult> {
  const directory = path.join(root, 'build/fuzz', harness.name);
  const corpus = seconds === undefined ? 'short' : 'corpus';
  await rm(path.join(directory, 'short'), { recursive: true, force: true });
  await mkdir(path.join(directory, corpus), { recursive: true });
  for (const [name, seed] of Object.entries(harness.seeds))
    await writeFile(path.join(directory, corpus, name), seed);
  await compile(harness, path.join(directory, 'harness'));
  const length =
    seconds === undefined
      ? ['-seed=1', `-runs=${harness.shortRuns}`, '-use_cmp=0', '-use_memmem=0']
      : [`-max_total_time=${seconds}`];
  // -print_funcs would start the symbolizer early, and the harnesses close descriptors that they do not know.
  const output = ['-print_funcs=0', '-print_coverage=1', '-print_final_stats=1'];
  const flags = [...length, ...output, `-max_len=${harness.maxBytes}`, '-timeout=60', '-reload=0'];
  // Without address randomization, a seeded run repeats, and the runtime of clang 14 starts on every kernel.
  const command = ['-C', directory, 'setarch', '-R', './harness', ...flags, corpus];
  const { code, stderr } = await tryCommand('env', command, { timeoutMs: ((seconds ?? 0) + 200) * 1000 });
  return readResult(code, stderr);
}

async function compile({ name, links = [] }: Harness, program: string): Promise<void> {
  const sanitizers = ['-fsanitize=fuzzer,address,undefined', '-fno-sanitize-recover=all'];
  const source = path.join(import.meta.dirname, 'native', `${name}.c`);
  const flags = ['-g', '-O1', '-fno-inline', '-D_GNU_SOURCE=', ...sanitizers];
  await runCommand('clang', [...flags, '-o', program, source, ...links], { timeoutMs: 120_000 });
}

function readResult(code: number, log: string): FuzzResult {
  const covered = log.matchAll(/^COVERED_FUNC: hits: \d+ edges: (\d+)\/(\d+) (\w+) (\S+)$/gm);
  const ofProduct = covered.filter((match) =>
    path.normalize(match[4] ?? '').startsWith(path.join(root, 'native')),
  );
  return {
    fault: code === 0 ? undefined : log.replaceAll(/^(#\d+\t|(UN)?COVERED_| {2}UNCOVERED_).*\n/gm, ''),
    executions: Number(/number_of_executed_units: (\d+)/.exec(log)?.[1] ?? 0),
    edges: new Map(ofProduct.map(([, some, all, name = '']) => [name, [Number(some), Number(all)]])),
  };
}
