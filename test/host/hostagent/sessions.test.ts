import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { systemClock } from '../../../src/base/clock.ts';
import { silentLogger } from '../../../src/base/logger.ts';
import { createCommandBroker, type CommandBroker } from '../../../src/hostagent/exec/command-broker.ts';
import { createHost, type Host } from '../../../src/hostagent/host/host.ts';
import type { InstanceProgram, RuntimeSpec } from '../../../src/hostagent/instance/driver.ts';
import { createTestHost, eventually, type TestHost } from '../../support/host/test-host.ts';

const signal = new AbortController().signal;

describe('host: exec sessions in a container', function () {
  this.timeout(60_000);
  let test: TestHost;
  let broker: CommandBroker;
  let host: Host;
  let rootfs = '';
  const name = 'default_web';

  const run = async (script: string, more: Partial<InstanceProgram> = {}) => {
    const program = { words: ['sh', '-c', script], environment: {}, user: 0, group: 0, ...more };
    const session = await host.instances.open(name, program, signal);
    if (more.terminal === undefined) session.stdin.end();
    const [stdout, stderr, exitCode] = await Promise.all([
      text(session.stdout),
      text(session.stderr),
      session.ended,
    ]);
    return { stdout, stderr, exitCode };
  };

  before(async () => {
    broker = createCommandBroker(silentLogger);
    test = await createTestHost('sessions');
    host = await createHost({
      commands: test.inside(broker),
      clock: systemClock,
      dataDir: test.dataDir,
    });
    const pool = { name: 'run', uid: 'p9', source: join(host.places.pools, 'run') };
    const image = { path: test.image, compression: 'xz' } as const;
    const volume = { name: 'default_web_9', from: { kind: 'image', digest: 'd1', image } } as const;
    await host.storage.dir.apply(pool, { action: 'createPool' }, signal);
    await host.storage.dir.apply(pool, { action: 'createVolume', volume }, signal);
    rootfs = join(pool.source, 'instances', volume.name, 'rootfs');
    const spec: RuntimeSpec = {
      name,
      uid: 'i1',
      epoch: 1,
      hostname: 'web',
      rootfs,
      limits: {},
      devices: [],
      environment: { COLOR: 'blue', SHAPE: 'round' },
    };
    await host.instances.apply({ action: 'define', spec }, signal);
    await host.instances.apply({ action: 'start', name, attachments: {} }, signal);
  });

  after(async () => {
    await host.instances.apply({ action: 'kill', name }, signal);
    await eventually(
      () => host.instances.observe(name, signal),
      (seen) => seen?.state === 'Stopped',
    );
    broker.close();
    test.dispose();
  });

  it('shows no variable in the arguments of any process of the host', async () => {
    const secret = `secret-${process.pid}`;
    const program = {
      words: ['sh', '-c', 'cat; echo "$TOKEN"'],
      environment: { TOKEN: secret },
      user: 0,
      group: 0,
    };
    const session = await host.instances.open(name, program, signal);
    const processes = execFileSync('ps', ['-e', '-ww', '-o', 'args'], { encoding: 'utf8' });
    session.stdin.end();
    assert.equal(await text(session.stdout), `${secret}\n`);
    assert.match(processes, /muster-session .*--container=default_web/);
    for (const hidden of [secret, 'SHAPE=round']) assert(!processes.includes(hidden), hidden);
  });

  it('refuses a variable with a NUL, which would begin another one', async () => {
    await assert.rejects(run('env', { environment: { A: 'b\0C=d' } }), /contains a NUL/);
  });

  it("gives a program the instance's environment and the requested variables", async () => {
    const { stdout } = await run('env', { environment: { SHAPE: 'square' } });
    const variables = stdout.trim().split('\n').toSorted();
    assert.deepEqual(variables, [
      'COLOR=blue',
      'HOME=/root',
      'LANG=C.UTF-8',
      'PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin:/snap/bin',
      'PWD=/root',
      'SHAPE=square',
      'SHLVL=1',
      'USER=root',
    ]);
  });

  it('runs as the user and in the directory that were asked for', async () => {
    const { stdout } = await run('id -u; id -g; id -G; pwd; echo there >/dev/stdout', {
      user: 1000,
      group: 1001,
      directory: '/tmp',
    });
    assert.deepEqual(stdout, '1000\n1001\n1001\n/tmp\nthere\n');
  });

  it('inherits only the standard streams from the host, and has no more privileges than the instance', async () => {
    const { stdout } = await run('ls -l /proc/self/fd; hostname; id -u');
    // The last descriptor is that of the listing itself.
    assert.match(stdout, /^total 0\n.* 0 -> pipe:.*\n.* 1 -> pipe:.*\n.* 2 -> pipe:.*\n.* 3\b.*\nweb\n0\n$/);
    const limits = 'grep -E "^(Cap|NoNewPrivs|Seccomp|Groups)" ';
    assert.equal(
      (await run(`${limits} /proc/self/status`)).stdout,
      (await run(`${limits} /proc/1/status`)).stdout,
    );
  });

  it('has a terminal of the instance, where no other session can type', async () => {
    const terminal = { columns: 100, rows: 30 };
    const { stdout, exitCode } = await run('tty; stty size; ls $(tty)', { terminal });
    assert.match(stdout, /^(\/dev\/pts\/\d+)\r\n30 100\r\n\1\r\n$/);
    assert.equal(exitCode, 0);
  });

  it('opens the login shell of any user', async () => {
    writeFileSync(join(rootfs, 'etc', 'passwd'), 'root:x:0:0::/root:/bin/sh\nann:x:7:7::/tmp:/bin/ash\n');
    const session = await host.instances.open(
      name,
      { words: [], environment: {}, user: 7, group: 7 },
      signal,
    );
    session.stdin.end('echo $0 $USER $HOME; pwd; exit 4\n');
    assert.deepEqual([await text(session.stdout), await session.ended], ['-ash ann /tmp\n/tmp\n', 4]);
  });

  it('reports the resource usage of the instance', async () => {
    const before = await host.instances.readUsage(name);
    await run('i=0; while [ $i -lt 200000 ]; do i=$((i+1)); done');
    const after = await host.instances.readUsage(name);
    assert.ok(before && after);
    assert.ok(after.cpuSeconds > before.cpuSeconds + 0.02, JSON.stringify([before, after]));
    assert.ok(after.memoryBytes > 50_000 && after.memoryBytes < 100_000_000, `${after.memoryBytes}`);
    assert.ok(after.processCount >= 1 && after.processCount < 20, `${after.processCount}`);
    assert.equal(await host.instances.readUsage('default_other'), undefined);
  });

  it('connects to a port inside the instance', async () => {
    const server = run('nc -l -p 8080 -e cat');
    const session = await eventually(
      () => host.instances.connect(name, 8080, signal),
      (connected) => connected !== undefined,
    );
    assert.ok(session);
    const said = 'x'.repeat(1_000_000);
    session.stdin.end(said);
    assert.equal(await text(session.stdout), said);
    assert.deepEqual([await session.ended, (await server).exitCode], [0, 0]);
    assert.equal(await host.instances.connect(name, 8080, signal), undefined);
  });

  it('is not fooled by what the instance has put in the place of its files', async () => {
    // Whoever opens it waits for a writer.
    await run('rm /etc/passwd; mkfifo /etc/passwd');
    assert.equal((await run('echo $HOME')).stdout, '/root\n');
    await run('rm /etc/passwd; mount -t tmpfs none /dev/pts; rm -f /dev/ptmx; echo x >/dev/ptmx');
    const program = {
      words: ['sh'],
      terminal: { columns: 80, rows: 24 },
      environment: {},
      user: 0,
      group: 0,
    };
    await assert.rejects(host.instances.open(name, program, signal), /opening a terminal/);
  });
});
