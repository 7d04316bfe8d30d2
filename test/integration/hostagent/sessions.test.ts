import assert from 'node:assert/strict';
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import { gunzipSync } from 'node:zlib';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import type { Session, SessionCommand, SessionRunner } from '../../../src/hostagent/exec/session.ts';
import { createSessionRunner } from '../../../src/hostagent/exec/session-runner.ts';
import { createCompressor } from '../../../src/hostagent/image/compress.ts';
import { elapse } from '../../support/elapse.ts';
import { waitUntil } from '../../support/wait-until.ts';

const mebibyte = 1024 * 1024;

describe('hostagent/exec/session-runner: exec sessions', () => {
  let broker: CommandBroker;
  let sessions: SessionRunner;
  const directory = mkdtempSync(join(tmpdir(), 'muster-sessions-'));
  const socketPath = join(directory, 'shells.sock');
  const over = new AbortController();

  const open = (script: string, more: Partial<SessionCommand> = {}, signal = over.signal): Promise<Session> =>
    sessions.open({ words: ['sh', '-c', script], environment: { PATH: '/usr/bin:/bin' }, ...more }, signal);
  const isAlive = (pid: number): boolean =>
    existsSync(`/proc/${pid}/stat`) && !/\) [ZX] /.test(readFileSync(`/proc/${pid}/stat`, 'utf8'));

  before(() => {
    broker = createCommandBroker(silentLogger);
    sessions = createSessionRunner(broker, socketPath);
  });
  after(() => {
    over.abort();
    broker.close();
    rmSync(directory, { recursive: true });
  });

  it('compresses an image, and fails if its input does', async () => {
    const compress = createCompressor(sessions);
    const packed = await buffer(compress('gzip', Readable.from([Buffer.from('files')]), over.signal));
    assert.equal(gunzipSync(packed).toString(), 'files');
    const broken = new Readable({ read: () => broken.destroy(new Error('tar failed')) });
    await assert.rejects(buffer(compress('xz', broken, over.signal)), /tar failed/);
  });

  it('passes every stream and the exit code', async () => {
    const session = await open('cat; echo problem >&2; exit 3');
    session.stdin.end('zwölf');
    assert.deepEqual(await Promise.all([text(session.stdout), text(session.stderr), session.ended]), [
      'zwölf',
      'problem\n',
      3,
    ]);
  });

  it('closes the streams of a program that exited before a reader was attached', async () => {
    const opened = await Promise.all(Array.from({ length: 20 }, () => open('true')));
    const streams = opened.flatMap(({ stdout, stderr }) => [stdout.resume(), stderr.resume()]);
    await waitUntil(() => {
      assert.equal(streams.filter(({ destroyed }) => !destroyed).length, 0);
    });
  });

  it('refuses connections from any other process', async () => {
    await (
      await open('true')
    ).ended;
    assert.equal(statSync(socketPath).mode & 0o777, 0o600);
  });

  it('gives the program only its own environment, without the variables of musterd', async () => {
    const session = await open('env; ls /proc/self/fd; readlink /proc/self/fd/1', {
      environment: { PATH: '/usr/bin:/bin', COLOR: 'a b=c' },
      directory: '/usr',
    });
    const lines = (await text(session.stdout)).trim().split('\n');
    // The fourth descriptor is that of the listing itself.
    assert.deepEqual(
      lines.filter((line) => /^\d+$/.test(line)),
      ['0', '1', '2', '3'],
    );
    assert.match(lines.at(-1) ?? '', /^pipe:/);
    const names = lines.filter((line) => line.includes('=')).map((line) => line.split('=')[0] ?? '');
    assert.deepEqual(names.toSorted(), ['COLOR', 'HOME', 'PATH', 'PWD', 'USER']);
    assert(lines.includes('COLOR=a b=c') && lines.includes('PWD=/usr'));
  });

  it('has a terminal where one is wanted, which can be resized', async () => {
    const session = await open('tty; stty size; read line; stty size; echo "[$line]"', {
      terminal: { columns: 80, rows: 24 },
      environment: { PATH: '/usr/bin:/bin', TERM: 'dumb' },
    });
    const shown = collect(session.stdout);
    await waitUntil(() => assert.match(shown.text(), /\/dev\/pts\/\d+\r\n24 80\r\n/));
    session.resize({ columns: 300, rows: 50 });
    session.stdin.write('hello\r');
    assert.equal(await session.ended, 0);
    await waitUntil(() => assert.match(shown.text(), /hello\r\n50 300\r\n\[hello\]\r\n$/));
  });

  it("ends a terminal's input with Ctrl-D", async () => {
    const session = await open('cat', { terminal: { columns: 80, rows: 24 } });
    session.stdin.end('word\n');
    const shown = await text(session.stdout);
    assert.deepEqual([shown, await session.ended], ['word\r\nword\r\n', 0]);
  });

  it('forwards signals, and reports them as exit codes as shells do', async () => {
    const killed = await open('kill -9 $$');
    assert.equal(await killed.ended, 137);
    const asked = await open("trap 'exit 7' TERM; echo ready; while :; do sleep 0.01; done");
    await new Promise((resolve) => asked.stdout.once('data', resolve));
    asked.signal(15);
    assert.equal(await asked.ended, 7);
  });

  it('names a missing program or working directory', async () => {
    const missing = await sessions.open({ words: ['no-such-program'], environment: {} }, over.signal);
    assert.deepEqual(await Promise.all([text(missing.stderr), missing.ended]), [
      'no-such-program: command not found\n',
      127,
    ]);
    const lost = await open('true', { directory: '/no/such' });
    assert.deepEqual(await Promise.all([text(lost.stderr), lost.ended]), [
      '/no/such: No such file or directory\n',
      127,
    ]);
  });

  it('streams any amount of data in bounded memory, with backpressure from the reader', async () => {
    const session = await open(`head -c ${64 * mebibyte} /dev/zero`);
    await elapse(300, 'fault');
    const { rss } = process.memoryUsage();
    await elapse(200, 'absence');
    assert(process.memoryUsage().rss - rss < 8 * mebibyte);
    let bytes = 0;
    for await (const chunk of session.stdout) bytes += (chunk as Buffer).length;
    assert.deepEqual([bytes, await session.ended], [64 * mebibyte, 0]);
  });

  it('is not blocked by an unread stream', async () => {
    const session = await open('head -c 100000000 /dev/zero >&2 & echo done; sleep 60');
    const [first] = await Promise.all([
      new Promise((resolve) => session.stdout.once('data', resolve)),
      (await open('exit 5')).ended,
    ]);
    assert.equal(String(first), 'done\n');
    session.signal(9);
  });

  it('does not wait for what the program left in the background', async () => {
    const session = await open('sleep 60 & echo $!');
    const pid = Number(await text(session.stdout));
    assert.deepEqual([await session.ended, isAlive(pid)], [0, true]);
    process.kill(pid);
  });

  it('kills the program and its children when the caller aborts', async () => {
    const wanted = new AbortController();
    const session = await open('sleep 60 & echo $$ $!; wait', {}, wanted.signal);
    const pids = await new Promise<readonly number[]>((resolve) =>
      session.stdout.once('data', (chunk) => resolve(String(chunk).split(' ').map(Number))),
    );
    assert.deepEqual(pids.map(isAlive), [true, true]);
    wanted.abort(new Error('enough'));
    await assert.rejects(session.ended, /enough/);
    await waitUntil(() => assert.deepEqual(pids.map(isAlive), [false, false]));
  });

  it('ends a session when the command broker exits', async () => {
    const own = createCommandBroker(silentLogger);
    const other = createSessionRunner(own, join(directory, 'other.sock'));
    const command = { words: ['sh', '-c', 'sleep 60 & echo $$ $!; wait'], environment: { PATH: '/bin' } };
    const session = await other.open(command, over.signal);
    const pids = await new Promise<readonly number[]>((resolve) =>
      session.stdout.once('data', (chunk) => resolve(String(chunk).split(' ').map(Number))),
    );
    own.close();
    await waitUntil(() => assert.deepEqual(pids.map(isAlive), [false, false]));
    session.ended.catch(() => undefined);
  });
});

function collect(stream: Readable): { text(): string } {
  const chunks: Buffer[] = [];
  stream.on('data', (chunk: Buffer) => chunks.push(chunk));
  return { text: () => Buffer.concat(chunks).toString() };
}
