import type { CommandRunner } from '../../../exec/command.ts';
import { vmProgram } from '../../../exec/jail.ts';
import { readText } from '../../../exec/read-text.ts';
import { qemuProgram } from '../qemu-args.ts';
import { nestingFlags, parseExpansion, type Accelerator, type ExpandedCpu } from './cpu-model.ts';

const nobody = 65_534;
const answerMs = 15_000;
/** The number of address bits that QEMU gives an emulated CPU. */
const usualAddressBits = 40;

/** Asks QEMU which CPU features it can give a guest on this host. Returns undefined if the query fails. */
export async function expandHostCpu(
  commands: CommandRunner,
  { accelerator, isNesting }: { readonly accelerator: Accelerator; readonly isNesting: boolean },
  signal: AbortSignal,
): Promise<ExpandedCpu | undefined> {
  const props = isNesting ? {} : Object.fromEntries(nestingFlags.map((flag) => [flag, false]));
  const model = { name: accelerator === 'kvm' ? 'host' : 'max', props };
  const questions = [
    { execute: 'qmp_capabilities' },
    { execute: 'query-cpu-model-expansion', arguments: { type: 'static', model } },
    { execute: 'quit' },
  ];
  const args = [
    ...['jail', `--user=${nobody}`, ...(accelerator === 'kvm' ? ['--kvm'] : []), '--', qemuProgram],
    ...[
      '-machine',
      'none',
      '-accel',
      accelerator,
      '-nodefaults',
      '-no-user-config',
      '-display',
      'none',
      '-qmp',
      'stdio',
    ],
  ];
  const input = { kind: 'text', text: questions.map((one) => `${JSON.stringify(one)}\n`).join('') } as const;
  const output = await commands
    .run({ program: vmProgram, args, input, timeoutMs: answerMs }, signal)
    .catch(() => '');
  signal.throwIfAborted();
  return parseExpansion(output);
}

/** How many physical address bits a guest can use. */
export async function readAddressBits(accelerator: Accelerator): Promise<number> {
  if (accelerator === 'tcg') return usualAddressBits;
  const [, bits = usualAddressBits] =
    /^address sizes\s*: (\d+) bits physical/m.exec(await readText('/proc/cpuinfo')) ?? [];
  return Number(bits);
}
