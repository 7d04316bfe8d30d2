import { readFile } from 'node:fs/promises';

/** The flags in /proc/cpuinfo that x86-64-v2, v3 and v4 add. */
const levelFlags = [
  ['cx16', 'lahf_lm', 'popcnt', 'sse4_1', 'sse4_2', 'ssse3'],
  ['abm', 'avx', 'avx2', 'bmi1', 'bmi2', 'f16c', 'fma', 'movbe', 'xsave'],
  ['avx512bw', 'avx512cd', 'avx512dq', 'avx512f', 'avx512vl'],
];

/** Returns the x86-64 microarchitecture level of this host, from 1 to 4. */
export async function readCpuLevel(): Promise<number> {
  const flags = new Set(/^flags\s*:(.*)$/m.exec(await readFile('/proc/cpuinfo', 'utf8'))?.[1]?.split(' '));
  const missing = levelFlags.findIndex((level) => !level.every((flag) => flags.has(flag)));
  return 1 + (missing === -1 ? levelFlags.length : missing);
}
