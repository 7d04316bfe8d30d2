import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { createInterface } from 'node:readline';
import { sizeMainMemory } from '../../../src/hostagent/instance/qemu/hardware/memory.ts';
import { qemuProgram } from '../../../src/hostagent/instance/qemu/qemu-args.ts';
import { eventually } from '../../support/eventually.ts';

// Counts in a register and in 15 pages, and halts when they differ.
const program = [
  '6640', // round: inc eax
  'bb0010', // mov bx, 0x1000
  '66ff07', // page: inc dword [bx]
  '663907', // cmp [bx], eax
  '7508', // jne to the end
  '81c30010', // add bx, 0x1000
  '75f2', // jnz page
  'ebeb', // jmp round
];

function startQemu(cwd: string, ...more: readonly string[]) {
  const args = `-M q35 -nodefaults -display none -bios rom -qmp stdio -m ${sizeMainMemory(16, 'tcg')}B`;
  const qemu = spawn(qemuProgram, [...args.split(' '), ...more], { cwd });
  const closed = once(qemu, 'close');
  const lines = createInterface(qemu.stdout)[Symbol.asyncIterator]();
  qemu.stdin.write('{"execute":"qmp_capabilities"}');
  const ask = async (execute: string, values: object = {}): Promise<string> => {
    qemu.stdin.write(JSON.stringify({ execute, arguments: values, id: 'asked' }));
    for (;;) {
      const line = await lines.next();
      assert(line.done !== true, 'QEMU has ended');
      if (line.value.includes('"asked"')) return line.value;
    }
  };
  return {
    ask,
    until: (query: string, wanted: RegExp) =>
      eventually(wanted.source, 20_000, async () => assert.match(await ask(query), wanted)),
    async [Symbol.asyncDispose]() {
      qemu.kill('SIGKILL');
      await closed;
    },
  };
}

describe('the memory of an emulated VM', function () {
  this.timeout(90_000);

  it('loses no write while it is copied in several rounds', async () => {
    await using directory = await mkdtempDisposable(path.join(tmpdir(), 'muster-writes-'));
    const rom = Buffer.alloc(0x10000, 0xf4); // hlt
    rom.write(program.join(''), 0xffc0, 'hex');
    rom.write('ebce', 0xfff0, 'hex'); // from the reset vector to the program
    await writeFile(path.join(directory.path, 'rom'), rom);
    await using target = startQemu(directory.path, '-incoming', 'unix:move');
    await target.until('query-status', /inmigrate/);
    await using source = startQemu(directory.path);
    await source.ask('migrate-set-parameters', { 'downtime-limit': 1, 'max-bandwidth': 1e6 });
    await source.ask('migrate', { uri: 'unix:move' });
    await source.until('query-migrate', /completed|"dirty-sync-count": ([3-9]|\d\d)/);
    await source.ask('migrate-set-parameters', { 'downtime-limit': 10_000 });
    await target.until('query-status', /"running": true/);
    const counts = new Set<string>();
    await eventually('further counting', 10_000, async () => {
      counts.add(await target.ask('human-monitor-command', { 'command-line': 'xp /1w 0x1000' }));
      assert(counts.size > 2, 'the guest stands still');
    });
  });
});
