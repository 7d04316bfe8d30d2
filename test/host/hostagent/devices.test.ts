import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  chmodSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isTrue } from '../../../src/api/conditions.ts';
import { deviceId } from '../../../src/api/instance/device-names.ts';
import type { Instance, InstanceDevice } from '../../../src/api/generated/instance.ts';
import { clusters, instances, restrictions, storagePools } from '../../../src/api/generated/resources.ts';
import type { StoragePool } from '../../../src/api/generated/storage-pool.ts';
import { findCgroupFile, readCgroupFile } from '../../support/host/cgroup-file.ts';
import { eventually } from '../../support/host/test-host.ts';
import { openTenants, type Running, type Tenants } from '../../support/host/tenants.ts';
import { mountSmallDisk } from '../../support/disks/small-disk.ts';

const fleeting = `/dev/shm/muster-test-${process.pid}`;
const nodes = `${fleeting}-nodes`;
const echoDatagrams = `
  const socket = require('node:dgram').createSocket('udp4');
  socket.on('message', (message, { address, port }) => socket.send(message, port, address));
  socket.bind(5300, '127.0.0.1');`;

/** What an instance may have of its host, and what it cannot make of it. */
describe('host: devices', function () {
  this.timeout(60_000);
  let tenants: Tenants;
  let web: Running;
  let share = '';
  const at = (path: string): string => join(tenants.host.dataDir, path);

  const patch = (name: string, spec: object, namespace = 'blue'): Promise<unknown> =>
    tenants.agent.ask({
      verb: 'patch',
      resource: instances,
      name: { namespace, name },
      patch: { spec },
    });
  /** Gives it to what runs; null takes it away. */
  const plug = (device: string, what: InstanceDevice | null): Promise<unknown> =>
    patch('web', { devices: { [device]: what } });
  const disk = (path: string, source: string, more: object = {}): InstanceDevice => ({
    type: 'disk',
    disk: { path, source, ...more },
  });
  const proxy = (listen: string, connect: string, bind: 'host' | 'instance' = 'host') =>
    ({ type: 'proxy', proxy: { listen, connect, bind } }) as const;
  const tryOnHost = (program: string, ...args: readonly string[]): string | undefined => {
    try {
      return tenants.host.run(program, ...args);
    } catch {
      return undefined;
    }
  };
  const tryFetch = (url: string) => tryOnHost('timeout', '5', 'busybox', 'wget', '-q', '-O', '-', url);
  const tries = (...command: readonly string[]): string => {
    try {
      return tenants.within(web, ...command).trim();
    } catch (error) {
      return `failed: ${String(error)}`;
    }
  };
  const untilSays = (command: readonly string[], want: RegExp | string): Promise<string> =>
    eventually(
      () => tries(...command),
      (said) => (typeof want === 'string' ? said === want : want.test(said)),
    );
  const untilRefused = async (reason: string, name = 'web', namespace = 'blue'): Promise<string> => {
    const find = ({ status }: Instance) => status?.conditions?.find((known) => known.reason === reason);
    return find(await tenants.until(namespace, name, (seen) => find(seen) !== undefined))?.message ?? '';
  };
  const untilReady = (isRight: (seen: Instance) => boolean = () => true): Promise<Instance> =>
    tenants.until('blue', 'web', (seen) => isTrue(seen.status, 'Ready') && isRight(seen));

  const untilExists = (path: string, want: boolean) =>
    eventually(
      () => existsSync(path),
      (is) => is === want,
    );

  before(async () => {
    const network = { spec: { type: 'bridge' }, status: { ipv4Address: '10.91.11.1/24' } };
    tenants = await openTenants('devices', ['blue', 'red'], network);
    share = join(tenants.host.dataDir, 'share');
    mkdirSync(join(share, 'films'), { recursive: true });
    writeFileSync(join(share, 'films', 'one.txt'), 'a film');
    symlinkSync('/etc', join(share, 'escape'));
    chmodSync(share, 0o777);
    for (const name of ['outside', 'revoked', 'of-red', 'with-pool', 'share/sockets']) mkdirSync(at(name));
    symlinkSync('share/films', at('own-link'));
    mkdirSync(nodes);
    const addresses = [
      ...['sockets/in.sock', 'planted/out.sock'].map((path) => `unix:${join(share, path)}`),
      ...['tcp:127.0.0.1:8080', 'tcp:127.0.0.1:8081', 'udp:127.0.0.1:5300'],
      `unix:${join(share, 'web.sock')}`,
      ...['tcp:127.0.0.1:8082', 'udp:127.0.0.1:5301', 'udp:127.0.0.1:5302', 'unix:@hop'],
    ];
    const hostAccess = [
      {
        instances: ['blue/*'],
        paths: [
          join(share, 'planted'),
          share,
          ...['of-red/sub', 'revoked/sub', 'own-link', 'with-pool'].map(at),
        ],
        nodes: ['/dev/null', fleeting, `${nodes}/link`],
        addresses,
        gpus: ['ffff:ff:1f.7'],
      },
      { instances: ['red/*'], paths: [at('of-red'), nodes] },
      { instances: ['blue/nest'], nesting: true },
      { instances: ['blue/boss'], privileged: true, nodes: ['/dev/kmsg', '/dev/loop-control'] },
    ];
    const revoked = { instances: ['red/*'], paths: [at('revoked')] };
    await tenants.create(clusters, 'cluster', { spec: { hostAccess: [...hostAccess, revoked] } });
    web = await tenants.startInstance('blue', 'web');
    await tenants.agent.ask({
      verb: 'patch',
      resource: clusters,
      name: { name: 'cluster' },
      patch: { spec: { hostAccess } },
    });
  });

  after(() => {
    for (const path of [fleeting, nodes]) rmSync(path, { force: true, recursive: true });
    tenants.host.dispose();
  });

  it('attaches and detaches a host directory while the instance runs', async () => {
    await plug('films', disk('/srv/films', join(share, 'films')));
    await untilSays(['cat', '/srv/films/one.txt'], 'a film');
    await plug('films', null);
    await untilSays(['ls', '/srv/films'], '');
    assert.equal((await untilReady()).status?.pid, web.pid);
  });

  it("keeps a read-only mount read-only against the container's root", async () => {
    await plug('all', disk('/srv/all', share, { readOnly: true }));
    await untilSays(['cat', '/srv/all/films/one.txt'], 'a film');
    assert.match(tries('mount', '-o', 'remount,bind,rw', '/srv/all'), /^failed/);
    assert.match(tries('touch', '/srv/all/mine'), /^failed/);
    await plug('all', null);
    await untilSays(['ls', '/srv/all'], '');
  });

  it('maps the container\'s root to the user "nobody" in a host directory, unless IDs are shifted', async () => {
    await plug('all', disk('/srv/all', share));
    await untilSays(['cat', '/srv/all/films/one.txt'], 'a film');
    assert.equal(tries('touch', '/srv/all/by-nobody'), '');
    assert(statSync(join(share, 'by-nobody')).uid >= 65_536);
    assert.match(tries('chown', '0:0', '/srv/all/films'), /^failed/);
    await plug('all', disk('/srv/all', share, { shifted: true }));
    await untilSays(['touch', '/srv/all/films/by-root'], '');
    assert.equal(statSync(join(share, 'films', 'by-root')).uid, 0);
    await plug('all', null);
    await untilSays(['ls', '/srv/all'], '');
  });

  it('follows no symlink that was planted in a host directory', async () => {
    await plug('out', disk('/srv/out', join(share, 'escape')));
    assert.match(await untilRefused('Failed'), /it leads through a link/);
    await plug('out', disk('/srv/out', join(share, '..', 'records')));
    assert.match(await untilRefused('NotAllowed'), /the cluster does not allow blue\/web the path/);
    await plug('out', null);
    await untilReady();
  });

  const refuses = async (device: InstanceDevice, want: RegExp): Promise<void> => {
    await plug('out', device);
    assert.match(await untilRefused('Failed'), want);
    await plug('out', null);
    await untilReady();
  };

  it("follows an administrator's symlink in a granted path, but no symlink that a tenant could have created", async () => {
    await plug('all', disk('/srv/all', share, { shifted: true }));
    await untilSays(['cat', '/srv/all/films/one.txt'], 'a film');
    assert.equal(tries('ln', '-s', at('outside'), '/srv/all/planted'), '');
    await plug('all', disk('/srv/all', at('own-link')));
    await untilSays(['cat', '/srv/all/one.txt'], 'a film');
    await plug('all', null);
    for (const path of ['of-red/sub', 'revoked/sub']) symlinkSync(at('outside'), at(path));
    symlinkSync('/dev/zero', `${nodes}/link`);
    const devices: readonly InstanceDevice[] = [
      ...['share/planted', 'of-red/sub', 'revoked/sub'].map((path) => disk('/srv/out', at(path))),
      proxy(`unix:${join(share, 'planted/out.sock')}`, 'tcp:127.0.0.1:80'),
      proxy('tcp:127.0.0.1:7100', `unix:${join(share, 'planted/out.sock')}`, 'instance'),
      { type: 'unix-char', unixDevice: { source: `${nodes}/link`, path: '/dev/out' } },
    ];
    for (const device of devices) await refuses(device, /it leads through a link/);
    assert.deepEqual(readdirSync(at('outside')), []);
  });

  it('a proxy follows no link that appears later, neither to connect nor to remove its socket', async () => {
    const serve = async (path: string, word: string) => {
      const script = `net.createServer((one) => one.on('error', () => {}).end('${word}')).listen('${path}')`;
      const server = spawn(process.execPath, ['-e', script], { stdio: 'ignore' });
      await untilExists(path, true);
      return server;
    };
    const socket = join(share, 'sockets/in.sock');
    const foreign = at('outside/in.sock');
    const servers = [await serve(socket, 'granted'), await serve(foreign, 'foreign')];
    const ask = ['sh', '-c', '/bin/busybox nc 127.0.0.1 7101 </dev/null || true'];
    try {
      await plug('in', proxy('tcp:127.0.0.1:7101', `unix:${socket}`, 'instance'));
      await untilSays(ask, 'granted');
      rmSync(socket);
      symlinkSync(foreign, socket);
      assert.equal(tries(...ask), '');
    } finally {
      for (const server of servers) server.kill('SIGKILL');
    }
    rmSync(socket);
    await plug('in', proxy(`unix:${socket}`, 'tcp:127.0.0.1:80'));
    await untilExists(socket, true);
    rmSync(join(share, 'sockets'), { recursive: true });
    symlinkSync(at('outside'), join(share, 'sockets'));
    const { metadata } = await untilReady();
    const lock = at(`instances/blue_web/${deviceId(metadata.uid ?? '', 'in')}.lock`);
    assert(existsSync(lock));
    await plug('in', null);
    await untilExists(lock, false);
    await untilReady();
    assert(existsSync(foreign));
  });

  it('no instance can replace a parent directory of a pool', async () => {
    const createPool = async (name: string, source: string) => {
      await tenants.create(storagePools, name, {
        spec: { driver: 'dir', members: [{ name: 'm1', source }] },
      });
      const read = async () =>
        ((await tenants.agent.ask({ verb: 'get', resource: storagePools, name: { name } })) as StoragePool)
          .status?.members?.[0];
      const part = await eventually(read, (seen) => seen?.state === 'Created' || seen?.state === 'Errored');
      return part?.message ?? 'created';
    };
    assert.match(await createPool('linked', at('of-red/sub/pool')), /it leads through a link/);
    assert.match(await createPool('exposed', join(share, 'pool')), /could replace the pool/);
    mkdirSync(at('with-pool/pool'));
    assert.equal(await createPool('inside', at('with-pool/pool')), 'created');
    await refuses(disk('/srv/out', at('with-pool'), { shifted: true }), /could replace a storage pool/);
    await plug('out', disk('/srv/out', at('with-pool')));
    await untilSays(['ls', '/srv/out'], 'pool');
    await plug('out', null);
    for (const name of ['linked', 'exposed']) {
      await tenants.agent.ask({ verb: 'delete', resource: storagePools, name: { name } });
      await untilExists(at(`grants/pool-${name}`), false);
    }
    assert(!existsSync(at('outside/pool')));
  });

  it('attaches the other devices although one fails', async () => {
    const gone = { type: 'disk', disk: { path: '/a/gone', volume: 'gone' } };
    const devices = {
      gone,
      out: disk('/a/out', join(share, 'escape')),
      films: disk('/srv/films', join(share, 'films')),
    };
    await patch('web', { devices });
    await untilSays(['cat', '/srv/films/one.txt'], 'a film');
    await patch('web', { devices: { gone: null, out: null, films: null } });
    await untilSays(['ls', '/srv/films'], '');
    await untilReady();
  });

  it("enforces the size of a tmpfs, also against the container's root", async () => {
    await plug('scratch', disk('/scratch', 'tmpfs:', { size: '1Mi' }));
    await untilSays(['touch', '/scratch/a'], '');
    await untilSays(['df', '-k', '/scratch'], / 1024 /);
    tries('mount', '-o', 'remount,size=1g', '/scratch');
    assert.match(tries('dd', 'if=/dev/zero', 'of=/scratch/a', 'bs=1M', 'count=2'), /No space left/);
  });

  it('attaches a device only once when an interrupted step is repeated', () => {
    const program = fileURLToPath(new URL('../../../build/muster-plug', import.meta.url));
    const pid = `${web.pid}`;
    const gifts = [
      ['tmpfs', pid, '1048576', '/twice/tmpfs'],
      ['directory', pid, 'r', share, 'films', '/twice/films'],
      ['node', pid, 'c', '1', '3', '660', '0', '0', '/twice/null'],
    ] as const;
    for (const gift of [...gifts, ...gifts]) tenants.host.run(program, ...gift);
    assert.equal(readFileSync(`/proc/${pid}/mounts`, 'utf8').split(' /twice/').length - 1, gifts.length);
    for (const gift of gifts) tenants.host.run(program, 'unplug', pid, gift.at(-1) ?? '');
    assert(!readFileSync(`/proc/${pid}/mounts`, 'utf8').includes(' /twice/'));
  });

  it('a device node works inside the container only if it is allowed', async () => {
    await plug('null', { type: 'unix-char', unixDevice: { source: '/dev/null', path: '/dev/nothing' } });
    await untilSays(['stat', '-c', '%F %t:%T %u %a', '/dev/nothing'], 'character special file 1:3 0 660');
    assert.equal(tries('sh', '-c', 'echo gone >/dev/nothing; cat /dev/nothing'), '');
    await plug('disk', { type: 'unix-block', unixDevice: { source: '/dev/vda' } });
    assert.match(await untilRefused('NotAllowed'), /does not allow blue\/web the device node \/dev\/vda/);
    await plug('disk', null);
    await untilReady();
  });

  it("adds and removes an optional device node together with the host's", async () => {
    await plug('modem', {
      type: 'unix-char',
      unixDevice: { source: fleeting, path: '/dev/modem', required: false },
    });
    await untilReady();
    tenants.host.run('mknod', fleeting, 'c', '1', '5');
    await untilSays(['stat', '-c', '%t:%T', '/dev/modem'], '1:5');
    rmSync(fleeting);
    await untilSays(['ls', '/dev/modem'], /No such file/);
    await plug('modem', null);
  });

  it('refuses hardware that is not granted or not present', async () => {
    await patch('web', {
      devices: { key: { type: 'usb', usb: { vendorId: '1050' } }, trust: { type: 'tpm' } },
    });
    assert.match(await untilRefused('NotAllowed'), /the USB device 1050:\*, a TPM/);
    await patch('web', { devices: { key: null, trust: null, card: { type: 'gpu' } } });
    assert.match(await untilRefused('DeviceNotHere'), /no gpu device that matches "card"/);
    await plug('card', null);
    await untilReady();
  });

  it('accepts a missing optional directory, and makes the submounts of a read-only one read-only', async () => {
    const below = join(share, 'below');
    const unmount = await mountSmallDisk(below, 1);
    chmodSync(below, 0o777);
    writeFileSync(join(below, 'deep'), 'mounted');
    const absent = disk('/srv/absent', join(share, 'absent'), { required: false });
    await patch('web', {
      devices: { absent, all: disk('/srv/all', share, { recursive: true, readOnly: true }) },
    });
    await untilSays(['cat', '/srv/all/below/deep'], 'mounted');
    assert.match(tries('touch', '/srv/all/below/mine'), /Read-only/);
    await untilReady();
    await patch('web', { devices: { absent: null, all: null } });
    await untilSays(['ls', '/srv/all'], '');
    await unmount();
  });

  it('propagates later host mounts only on request, and never back to the host', async () => {
    const media = join(share, 'media');
    const unmount = await mountSmallDisk(media, 1);
    try {
      chmodSync(media, 0o777);
      mkdirSync(join(media, 'own'));
      tenants.host.run('mount', '--make-shared', media);
      const devices = {
        deaf: disk('/deaf', media),
        follows: disk('/follows', media, { propagation: 'rslave' }),
      };
      await patch('web', { devices });
      await untilSays(['ls', '-d', '/deaf/own', '/follows/own'], '/deaf/own\n/follows/own');
      await mountSmallDisk(join(media, 'late'), 1);
      assert.deepEqual(tries('cat', '/proc/mounts').match(/\S+\/late/g), ['/follows/late']);
      tenants.within(web, 'mount', '-t', 'tmpfs', 'tmpfs', '/follows/own');
      assert(!readFileSync('/proc/self/mounts', 'utf8').includes(join(media, 'own')));
    } finally {
      await patch('web', { devices: { deaf: null, follows: null } });
      await unmount();
    }
  });

  it('proxies between TCP and UDP in both directions, and passes on the client address', async () => {
    const first = proxy('tcp:127.0.0.1:8082', 'unix:@one');
    // In and out of the instance, one after the other, to where it is sent back.
    const devices = {
      a: { ...first, proxy: { ...first.proxy, proxyProtocol: true } },
      b: proxy('unix:@one', 'udp:127.0.0.1:5301', 'instance'),
      c: proxy('udp:127.0.0.1:5301', 'tcp:127.0.0.1:7001'),
      d: proxy('tcp:127.0.0.1:7001', 'udp:127.0.0.1:5302', 'instance'),
      e: proxy('udp:127.0.0.1:5302', 'unix:/run/two'),
      f: {
        type: 'proxy',
        proxy: { listen: 'unix:/run/two', connect: 'unix:@hop', bind: 'instance', mode: '0600' },
      },
      g: proxy('unix:@hop', 'tcp:127.0.0.1:7002'),
    };
    tries('sh', '-c', '/bin/busybox nc -ll -p 7002 -e /bin/cat </dev/null >/dev/null 2>&1 &');
    await patch('web', { devices });
    await eventually(
      () =>
        tryOnHost('bash', '-c', 'exec 3<>/dev/tcp/127.0.0.1/8082; echo ping >&3; timeout 2 head -n 2 <&3'),
      (answer = '') => /^PROXY TCP4 127.0.0.1 127.0.0.1 \d+ 8082\r\nping\n$/.test(answer),
    );
    assert.equal(tries('stat', '-c', '%a', '/run/two'), '600');
    await patch('web', { devices: Object.fromEntries(Object.keys(devices).map((name) => [name, null])) });
  });

  it('attaches, rate-limits and detaches a NIC while the instance runs', async () => {
    await plug('eth1', { type: 'nic', nic: { network: 'muster0' } });
    await untilSays(['cat', '/sys/class/net/eth1/operstate'], 'up');
    const slow = { network: 'muster0', ingressLimit: '8Mbit', egressLimit: '16Mbit' };
    await plug('eth1', { type: 'nic', nic: slow });
    await eventually(
      () => tenants.host.run('nft', 'list', 'ruleset'),
      (rules) => /input[^]*over 2000000 bytes.second[^]*output[^]*over 1000000 bytes.second/.test(rules),
    );
    await plug('eth1', { type: 'none' });
    await untilSays(['ls', '/sys/class/net/eth1'], /No such file/);
    assert.equal((await untilReady()).status?.pid, web.pid);
  });

  it('port-isolated NICs reach everything except other isolated NICs', async () => {
    const devices = { eth0: { type: 'nic', nic: { network: 'muster0', isolated: true, queueLength: 77 } } };
    const one = await tenants.startInstance('red', 'one', { devices });
    const other = await tenants.startInstance('red', 'other', { devices });
    tenants.within(one, 'ping', '-c1', '-W20', web.address);
    assert.throws(() => tenants.within(one, 'ping', '-c1', '-W1', other.address));
    assert.equal(tenants.within(one, 'cat', '/sys/class/net/eth0/tx_queue_len'), '77\n');
  });

  it('reports a memory limit below the usage of a tmpfs if the kernel refuses it, and applies it after a restart', async () => {
    const devices = { ballast: disk('/ballast', 'tmpfs:', { size: '64Mi' }) };
    const full = await tenants.startInstance('blue', 'full', {
      devices,
      resources: { memory: '128Mi', swap: '0' },
    });
    const files = ['memory.limit_in_bytes', 'memory.max'] as const;
    const isRefusing = findCgroupFile(full.pid, ...files).endsWith(files[0]);
    tenants.within(full, 'dd', 'if=/dev/zero', 'of=/ballast/a', 'bs=1M', 'count=48');
    await patch('full', { resources: { memory: '32Mi' } });
    if (isRefusing)
      assert.match(await untilRefused('Failed', 'full'), /memory to 32MiB: the instance uses more than that/);
    await patch('full', { running: false });
    await tenants.until('blue', 'full', ({ status }) => status?.state === 'Stopped');
    await patch('full', { running: true });
    const { status } = await tenants.until('blue', 'full', (seen) => seen.status?.state === 'Running');
    assert.equal(Number(readCgroupFile(status?.pid ?? 0, ...files)), 32 * 1024 ** 2);
  });

  it('limits the I/O rate of the root disk', async () => {
    await plug('root', { type: 'disk', disk: { path: '/', pool: 'default', writeLimit: '1MiB' } });
    await eventually(
      () => readCgroupFile(web.pid, 'blkio.throttle.write_bps_device', 'io.max'),
      (text) => /^\d+:\d+ (1048576|.*wbps=1048576)/.test(text),
    );
    const startedMs = performance.now();
    tenants.within(web, 'dd', 'if=/dev/zero', 'of=/slow', 'bs=1M', 'count=3', 'oflag=direct');
    assert(performance.now() - startedMs > 1_500, 'it writes as fast as before');
    await plug('root', null);
  });

  it('a proxy passes connections on, in both directions, where the cluster allows the address', async () => {
    tries(
      'sh',
      '-c',
      '/bin/busybox mkdir -p /www; echo inside >/www/index.html; /bin/busybox httpd -p 127.0.0.1:80 -h /www',
    );
    await plug('web', proxy('tcp:127.0.0.1:8080', 'tcp:127.0.0.1:80'));
    await eventually(
      () => tryFetch('http://127.0.0.1:8080/'),
      (answer) => answer === 'inside\n',
    );
    writeFileSync(join(share, 'index.html'), 'outside\n');
    tenants.host.run('busybox', 'httpd', '-p', '127.0.0.1:8081', '-h', share);
    await plug('back', proxy('tcp:127.0.0.1:9090', 'tcp:127.0.0.1:8081', 'instance'));
    await untilSays(['wget', '-q', '-O', '-', 'http://127.0.0.1:9090/'], 'outside');
    await plug('ssh', proxy('tcp:0.0.0.0:22', 'tcp:127.0.0.1:22'));
    assert.match(await untilRefused('NotAllowed'), /the address tcp:0.0.0.0:22/);
    await plug('ssh', null);
    await plug('web', null);
    await eventually(
      () => tryFetch('http://127.0.0.1:8080/'),
      (answer) => answer === undefined,
    );
  });

  it('restarts a proxy whose process has exited', async () => {
    await plug('web', proxy('tcp:127.0.0.1:8080', 'tcp:127.0.0.1:80'));
    const untilServed = () =>
      eventually(
        () => tryFetch('http://127.0.0.1:8080/'),
        (answer) => answer === 'inside\n',
      );
    await untilServed();
    const { metadata } = await untilReady();
    const lock = `${deviceId(metadata.uid ?? '', 'web')}.lock`;
    const path = join(tenants.host.dataDir, 'instances', web.hostName, lock);
    process.kill(Number(readFileSync(path, 'utf8')), 'SIGKILL');
    await untilServed();
    await plug('web', null);
    assert.equal((await untilReady()).status?.pid, web.pid);
  });

  it('proxies a Unix socket of the host, and datagrams', async () => {
    const socket = join(share, 'web.sock');
    await plug('web', proxy(`unix:${socket}`, 'tcp:127.0.0.1:80'));
    // A bare host has no curl.
    const ask = `http.get({ socketPath: '${socket}', timeout: 5_000 }, (answer) => answer.pipe(process.stdout)).on('error', () => process.exit(1))`;
    await eventually(
      () => tryOnHost(process.execPath, '-e', ask),
      (answer) => answer === 'inside\n',
    );
    // Busybox has nothing that answers datagrams: a process of the host's does it, in the network of the instance.
    const { status } = await untilReady();
    const inside = ['-t', `${status?.pid ?? 0}`, '-n', process.execPath, '-e', echoDatagrams];
    const server = spawn('nsenter', inside, { stdio: 'ignore' });
    await plug('echo', proxy('udp:127.0.0.1:5300', 'udp:127.0.0.1:5300'));
    const talk = 'exec 3<>/dev/udp/127.0.0.1/5300; echo ping >&3; timeout 2 head -n 1 <&3';
    await eventually(
      () => tryOnHost('bash', '-c', talk),
      (answer) => answer === 'ping\n',
    );
    server.kill();
    await plug('web', null);
    await plug('echo', null);
    await eventually(
      () => tryOnHost(process.execPath, '-e', ask),
      (answer) => answer === undefined,
    );
  });

  it('a proxy removes its socket file when it is removed, on either side', async () => {
    const socket = join(share, 'web.sock');
    await plug('outer', proxy(`unix:${socket}`, 'tcp:127.0.0.1:80'));
    await plug('inner', proxy('unix:/run/inner.sock', 'tcp:127.0.0.1:8081', 'instance'));
    await untilSays(['find', '/run', '-name', 'inner.sock'], '/run/inner.sock');
    await untilExists(socket, true);
    await plug('outer', null);
    await plug('inner', null);
    await untilSays(['find', '/run', '-name', 'inner.sock'], '');
    await untilExists(socket, false);
  });

  it('a proxy leaves a socket alone at which another process listens', async () => {
    const socket = join(share, 'web.sock');
    await using server = createServer().listen(socket);
    await once(server, 'listening');
    const { ino } = statSync(socket);
    await plug('outer', proxy(`unix:${socket}`, 'tcp:127.0.0.1:80'));
    await tenants.until('blue', 'web', ({ status }) => JSON.stringify(status).includes('already in use'));
    await plug('outer', null);
    await untilReady();
    assert.equal(statSync(socket).ino, ino);
  });

  it('a proxy removes its socket file from the host when the instance stops', async () => {
    const socket = join(share, 'web.sock');
    await tenants.startInstance('blue', 'brief', {
      devices: { outer: proxy(`unix:${socket}`, 'tcp:127.0.0.1:80') },
    });
    await untilExists(socket, true);
    await patch('brief', { running: false });
    await untilExists(socket, false);
  });

  it('restores all devices after a restart, and after a reboot from inside', async () => {
    const look = ['sh', '-c', 'df -k /scratch; stat -c %t:%T /dev/nothing'];
    tenants.host.run('nsenter', '-t', `${web.pid}`, '-p', '-U', '-m', '-r', '/bin/busybox', 'reboot', '-f');
    await untilReady(({ status }) => status?.pid !== undefined && status.pid !== web.pid);
    await untilSays(look, / 1024 [^]*\n1:3$/);
    await patch('web', { running: false });
    await tenants.until('blue', 'web', ({ status }) => status?.state === 'Stopped');
    await patch('web', { running: true });
    await untilReady(({ status }) => status?.state === 'Running');
    await untilSays(look, / 1024 [^]*\n1:3$/);
  });

  it('runs nested containers only if nesting is granted', async () => {
    const contain = ['unshare', '-U', '-r', '-m', '-p', '-f', '--mount-proc', '/bin/busybox', 'ps'] as const;
    assert.match(tries(...contain), /^failed/);
    const security = { nesting: true };
    const nest = await tenants.startInstance('blue', 'nest', { security });
    assert.match(tenants.within(nest, ...contain), /^ *1 /m);
    await tenants.createInstance('red', 'nest', { security });
    assert.match(await untilRefused('NotAllowed', 'nest', 'red'), /does not allow red\/nest nesting/);
  });

  it("runs a privileged container if that is granted, without access to the host's disks", async () => {
    const security = { privileged: true };
    await tenants.createInstance('red', 'boss', { security });
    assert.match(
      await untilRefused('NotAllowed', 'boss', 'red'),
      /does not allow red\/boss to be privileged/,
    );
    const boss = await tenants.startInstance('blue', 'boss', { security });
    assert.match(readFileSync(`/proc/${boss.pid}/uid_map`, 'utf8'), /^ *0 +0 +4294967295$/m);
    tenants.within(boss, 'touch', '/root/mine');
    assert.equal(statSync(`/proc/${boss.pid}/root/root/mine`).uid, 0);
    const [disk = ''] = /\d+:\d+/.exec(tenants.host.run('lsblk', '-dno', 'MAJ:MIN')) ?? [];
    tenants.within(boss, 'mknod', '/root/disk', 'b', ...disk.split(':'));
    assert.throws(() => tenants.within(boss, 'head', '-c', '1', '/root/disk'));
    // Beyond what every container may use.
    const log = { type: 'unix-char', unixDevice: { source: '/dev/kmsg', path: '/dev/log-of-host' } };
    await patch('boss', { devices: { log } });
    const read = (): string => {
      try {
        return tenants.within(boss, 'dd', 'if=/dev/log-of-host', 'bs=8192', 'count=1');
      } catch {
        return '';
      }
    };
    await eventually(read, (said) => said !== '');
  });

  it('weighs a container against the others, and at most by default if it is restricted', async () => {
    const resources = { cpuAllowance: '50%' };
    const { pid } = await tenants.startInstance('red', 'light', { resources });
    const untilWeighs = (...weights: readonly string[]): Promise<string> =>
      eventually(
        () => readCgroupFile(pid, '../cpu.shares', '../cpu.weight'),
        (found) => weights.includes(found),
      );
    assert.match(readCgroupFile(pid, '../cpu.shares', '../cpu.weight'), /^(512|50)$/);
    await patch('light', { resources: { cpuAllowance: '200%' } }, 'red');
    await untilWeighs('2048', '200');
    await tenants.create(restrictions, 'default', { spec: {} }, 'red');
    await untilWeighs('1024', '100');
  });

  it("cloud-init finds its seed, which only the container's root can read", async () => {
    const cloudInit = { userData: '#cloud-config\nhostname: other\n' };
    const seeded = await tenants.startInstance('blue', 'seeded', { cloudInit });
    const directory = '/var/lib/cloud/seed/nocloud-net';
    assert.equal(tenants.within(seeded, 'cat', `${directory}/user-data`), cloudInit.userData);
    assert.match(tenants.within(seeded, 'cat', `${directory}/meta-data`), /^local-hostname: seeded$/m);
    assert.match(tenants.within(seeded, 'stat', '-c', '%u %a', `${directory}/user-data`), /^0 600$/m);
  });

  it('reports an instance as ready once its TCP and exec probes pass', async () => {
    await tenants.createInstance('blue', 'server', { readiness: { port: 8_080 } });
    assert.match(
      await untilRefused('NotListening', 'server'),
      /nothing in the instance is listening on port 8080 yet/,
    );
    const server = { hostName: 'blue_server' };
    tenants.within(server, 'sh', '-c', '/bin/busybox httpd -p 8080');
    await tenants.until('blue', 'server', ({ status }) => isTrue(status, 'Ready'));
    const command = ['/bin/busybox', 'test', '-e', '/run/done'];
    await patch('server', { readiness: { command } });
    assert.match(await untilRefused('NotReady', 'server'), /busybox has not exited with 0 yet/);
    tenants.within(server, 'touch', '/run/done');
    await tenants.until('blue', 'server', ({ status }) => isTrue(status, 'Ready'));
  });

  it("leaves none of an instance's mounts in the host's mount table", () => {
    assert(!readFileSync('/proc/self/mounts', 'utf8').includes(share));
  });

  describe('a container that is no longer privileged', () => {
    const boss = { hostName: 'blue_boss' };
    const marker = 'of the host';
    let loop = '';
    const restartWith = async (security: object): Promise<number> => {
      await patch('boss', { running: false, boot: { stopSeconds: 0 } });
      await tenants.until('blue', 'boss', ({ status }) => status?.state === 'Stopped');
      await patch('boss', { running: true, security });
      const { status } = await tenants.until('blue', 'boss', (seen) => seen.status?.state === 'Running');
      return status?.pid ?? 0;
    };
    const readRange = (pid: number): readonly number[] =>
      readFileSync(`/proc/${pid}/uid_map`, 'utf8').trim().split(/ +/).slice(1).map(Number);
    const readNode = (): string =>
      tenants.within(boss, 'sh', '-c', 'mount -o remount,bind,dev /; head -c 11 /root/node 2>&1; :');

    const openOwnDevice = (): string => tenants.within(boss, 'sh', '-c', 'echo open </dev/loop-control');

    before(async () => {
      await patch('boss', {
        devices: { loops: { type: 'unix-char', unixDevice: { source: '/dev/loop-control' } } },
      });
      writeFileSync(at('marker'), marker.padEnd(4_096));
      loop = execFileSync('losetup', ['--find', '--show', '-r', at('marker')], { encoding: 'utf8' }).trim();
      const numbers = execFileSync('stat', ['-c', '%Hr %Lr', loop], { encoding: 'utf8' }).trim();
      tenants.within(boss, 'sh', '-c', `mknod -m 666 /root/node b ${numbers}; chown 100000:7 /root/mine`);
    });
    after(() => execFileSync('losetup', ['-d', loop]));

    it("gets IDs of its own, and keeps its files' owners", async () => {
      const [base = 0, count = 0] = readRange(await restartWith({ privileged: false }));
      const { status } = await tenants.until('blue', 'nest', () => true);
      const [other = 0] = readRange(status?.pid ?? 0);
      assert.equal(count, 2 * 65_536);
      assert(other < base || other >= base + count);
      assert.equal(tenants.within(boss, 'stat', '-c', '%u:%g', '/root/mine', '/root'), '100000:7\n0:0\n');
    });

    it('cannot open a node that it has left on its disk, but still its own devices', () => {
      assert.match(readNode(), /Permission denied/);
      assert.equal(openOwnDevice(), 'open\n');
    });

    it('cannot open that node either if it may create harmless ones', async () => {
      await restartWith({ interceptMknod: true });
      assert.match(readNode(), /not permitted/);
      const script = 'mknod /root/zero c 1 5; head -c 3 /root/zero | wc -c';
      assert.equal(tenants.within(boss, 'sh', '-c', script), '3\n');
      assert.equal(openOwnDevice(), 'open\n');
    });

    it('can be privileged again', async () => {
      assert.equal(readRange(await restartWith({ privileged: true }))[0], 0);
      assert.equal(tenants.within(boss, 'stat', '-c', '%u', '/root/mine'), '100000\n');
    });
  });
});
