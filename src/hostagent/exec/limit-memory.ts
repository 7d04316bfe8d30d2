import type { Command } from './command.ts';

// The memory limit allows for images that are compressed with dictionaries of up to 64 MiB, and rarely 256 MiB.
const maxBytes = 512 * 1024 * 1024;
// Newer versions of xz decompress on all cores, with separate memory for each thread.
const singleThread = 'XZ_DEFAULTS=--threads=1';

/**
 * Limits the memory of each process of a command that reads an untrusted archive. Otherwise tar and its
 * decompressors allocate as much of the host's memory as the archive demands.
 */
export function limitMemory(command: Command): Command {
  const { program, args } = command;
  const limited = [`--as=${maxBytes}`, '--', 'env', singleThread, program, ...args];
  return { ...command, program: 'prlimit', args: limited };
}
