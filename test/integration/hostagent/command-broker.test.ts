import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { isHostError } from '../../../src/hostagent/exec/host-error.ts';
import { mountHangingDisk, type HangingDisk } from '../../support/disks/hanging-disk.ts';
import { elapse } from '../../support/elapse.ts';
import { waitUntil } from '../../support/wait-until.ts';

const signal = new AbortController().signal;
const sh = (script: string, more: object = {}) => ({ program: 'sh', args: ['-c', script], ...more });

function isAlive(pid: number): boolean {
  const path = `/proc/${pid}/stat`;
  return existsSync(path) && !/\) [ZX] /.test(readFileSync(path, 'utf8'));
}

async function untilDead(pid: number): Promise<void> {
  await waitUntil(() => assert(!isAlive(pid), `process ${pid} still runs`));
}

describe('hostagent/exec/command-broker', () => {
  let broker: CommandBroker;
  const pidFile = join(tmpdir(), `muster-broker-${process.pid}`);
  const readPid = (): number => Number(readFileSync(pidFile, 'utf8'));
  const untilPidWritten = () => waitUntil(() => assert.match(readFileSync(pidFile, 'utf8'), /\n$/));

  before(() => {
    broker = createCommandBroker(silentLogger);
  });
  after(() => {
    broker.close();
    rmSync(pidFile, { force: true });
  });

  it('lets a command outlast its stall timeout only while it moves data', async () => {
    const run = (script: string) => broker.run({ ...sh(script), timeoutMs: 1_500, isRenewed: true }, signal);
    const busy = run('for i in $(seq 35); do head -c 2M /dev/zero >/dev/null; sleep 0.1; done; echo done');
    await assert.rejects(run('head -c 2M /dev/zero >/dev/null; sleep 60'), /made no progress in 1500 ms/);
    assert.equal(await busy, 'done\n');
  });

  it('returns the output, and feeds text and files to the command', async () => {
    const text = { kind: 'text', text: 'zwölf\n' } as const;
    assert.equal(await broker.run({ program: 'cat', args: [], input: text }, signal), 'zwölf\n');
    const file = { kind: 'file', path: '/etc/hostname' } as const;
    assert.equal(
      await broker.run({ program: 'cat', args: [], input: file }, signal),
      readFileSync('/etc/hostname', 'utf8'),
    );
  });

  it('runs commands in the C locale and without our environment', async () => {
    const output = await broker.run({ program: 'env', args: [] }, signal);
    const names = output.split('\n').map((line) => line.split('=')[0]);
    assert.deepEqual(names.filter((name) => name !== '').toSorted(), ['HOME', 'LC_ALL', 'PATH']);
  });

  it('reports the error output of a failed command', async () => {
    await assert.rejects(broker.run(sh('echo no such thing >&2; exit 3'), signal), (error) => {
      assert(isHostError(error, 'CommandFailed'));
      assert.deepEqual([error.failed?.exitCode, error.failed?.stderrTail], [3, 'no such thing\n']);
      return true;
    });
  });

  it('distinguishes a missing program from a missing input', async () => {
    const missing = broker.run({ program: 'no-such-program', args: [] }, signal);
    await assert.rejects(missing, (error) => isHostError(error, 'NotFound'));
    const input = { kind: 'file', path: '/no/such/file' } as const;
    await assert.rejects(
      broker.run({ program: 'cat', args: [], input }, signal),
      /its input cannot be opened/,
    );
  });

  it('feeds and reads more than a pipe holds, for many commands at once', async () => {
    const text = 'x'.repeat(1024 * 1024);
    const input = { kind: 'text', text } as const;
    const outputs = await Promise.all(
      Array.from({ length: 8 }, () => broker.run({ program: 'cat', args: [], input }, signal)),
    );
    assert(outputs.every((output) => output === text));
  });

  it('never gives arguments to a shell', async () => {
    assert.equal(
      await broker.run({ program: 'echo', args: ['$(id)', ';', 'a  b'] }, signal),
      '$(id) ; a  b\n',
    );
  });

  it('kills the whole group at the time limit', async () => {
    const command = sh(`sleep 60 & echo $! >${pidFile}; wait`, { timeoutMs: 300 });
    await assert.rejects(broker.run(command, signal), (error) => isHostError(error, 'Timeout'));
    await untilDead(readPid());
  });

  it('kills a command when its call is aborted', async () => {
    const aborter = new AbortController();
    rmSync(pidFile, { force: true });
    const running = broker.run(sh(`echo $$ >${pidFile}; exec sleep 60`), aborter.signal);
    await untilPidWritten();
    aborter.abort(new Error('enough'));
    await assert.rejects(running, /enough/);
    await untilDead(readPid());
  });

  it('stops a command that writes too much', async () => {
    const command = { program: 'yes', args: [], outputLimitBytes: 10_000 };
    await assert.rejects(broker.run(command, signal), /wrote more than 10000 bytes/);
  });

  it('leaves a daemon alone that a command started', async () => {
    await broker.run(sh(`setsid sh -c 'echo $$ >${pidFile}; exec sleep 60' & sleep 0.1`), signal);
    const pid = readPid();
    assert(isAlive(pid));
    process.kill(pid, 'SIGKILL');
  });

  describe('with a disk that hangs', () => {
    let disk: HangingDisk;
    let directory = '';
    const read = (name: string, timeoutMs = 20_000) =>
      broker.run({ program: 'cat', args: [join(directory, 'disk', name)], timeoutMs }, signal);

    before(async () => {
      directory = mkdtempSync(join(tmpdir(), 'muster-hanging-'));
      mkdirSync(join(directory, 'content'));
      writeFileSync(join(directory, 'content', 'letter'), 'dear');
      disk = await mountHangingDisk(join(directory, 'content'), join(directory, 'disk'));
    });
    after(() => {
      disk.dispose();
      rmSync(directory, { recursive: true });
    });

    it('returns at the deadline although the command cannot be killed, and does not start it a second time', async () => {
      assert.equal(await read('letter'), 'dear');
      disk.hang();
      // Long enough for the file system to take the request, also on a busy machine: before that it can be killed.
      await assert.rejects(read('letter', 3_000), (error) => {
        assert(isHostError(error, 'Timeout'));
        assert.match(
          error.message,
          /took longer than 3000 ms, and cannot be killed: it is waiting for a disk/,
        );
        return true;
      });
      const beforeMs = performance.now();
      await assert.rejects(read('letter', 60_000), /an earlier attempt is still hung/);
      assert(performance.now() - beforeMs < 5_000);
      assert.equal(await broker.run(sh('echo others go on'), signal), 'others go on\n');
    });

    it('runs the command again when the disk answers', async () => {
      disk.wake();
      await waitUntil(async () => {
        assert.equal(await read('letter', 5_000), 'dear');
      });
    });

    it('abandons an aborted command that cannot be killed', async () => {
      disk.hang();
      const aborter = new AbortController();
      const running = broker.run(
        { program: 'cat', args: [join(directory, 'disk', 'letter')] },
        aborter.signal,
      );
      await elapse(3_000, 'fault');
      aborter.abort(new Error('enough'));
      await assert.rejects(running, /enough/);
      disk.wake();
    });
  });

  it('starts a new broker when one was killed', async () => {
    const ppid = Number(await broker.run(sh('echo $PPID'), signal));
    const running = broker.run({ program: 'sleep', args: ['60'] }, signal);
    process.kill(ppid, 'SIGKILL');
    await assert.rejects(running, (error) => isHostError(error, 'CommandFailed'));
    assert.equal(await broker.run({ program: 'echo', args: ['again'] }, signal), 'again\n');
  });

  it('logs each program with its subcommand and its time, and no other argument', async () => {
    const lines: { program?: string; ms?: number }[] = [];
    const own = createCommandBroker({ ...silentLogger, debug: (fields) => lines.push(fields) });
    try {
      await own.run({ program: '/bin/echo', args: ['start', 'typed'] }, signal);
      await assert.rejects(own.run(sh('sleep 0.05; false'), signal));
    } finally {
      own.close();
    }
    assert.deepEqual(
      lines.map(({ ms: _ms, ...rest }) => rest),
      [{ program: 'echo start' }, { program: 'sh' }],
    );
    assert((lines[1]?.ms ?? 0) >= 50);
  });

  it('exits with its parent, and kills its commands', async () => {
    const base = new URL('../../../src/', import.meta.url).href;
    const script = `
      const { createCommandBroker } = await import('${base}hostagent/exec/command-broker.ts');
      const { silentLogger } = await import('${base}base/logger.ts');
      const broker = createCommandBroker(silentLogger);
      const command = { program: 'sh', args: ['-c', 'echo $PPID $$ >${pidFile}; exec sleep 60'] };
      broker.run(command, new AbortController().signal);
      setInterval(() => undefined, 1000);
    `;
    rmSync(pidFile, { force: true });
    const owner = spawn(process.execPath, ['--input-type=module', '-e', script], { stdio: 'ignore' });
    await untilPidWritten();
    const [brokerPid = 0, commandPid = 0] = readFileSync(pidFile, 'utf8').split(' ').map(Number);
    owner.kill('SIGKILL');
    await once(owner, 'exit');
    await untilDead(brokerPid);
    await untilDead(commandPid);
  });
});
