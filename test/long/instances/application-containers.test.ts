import assert from 'node:assert/strict';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { images, instances } from '../../../src/api/generated/resources.ts';
import { runMuster, tryMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import {
  busyboxLayer,
  login,
  startRegistry,
  type TestImage,
  type TestRegistry,
} from '../../support/servers/registry.ts';
import {
  addressOf,
  buildImage,
  buildInstance,
  buildList,
  waitUntilReady,
} from '../../support/workloads/instances.ts';

const entryPoint = `#!/bin/sh
trap 'echo "left by QUIT" | tee -a /data/ends; exit 0' QUIT
echo "pid $$ as $(id -u):$(id -G) in $PWD, $GREETING from $HOME"
echo "to stderr" >/dev/stderr
"$@" &
wait
`;

function webServer(version: string): TestImage {
  return {
    layers: [
      [...busyboxLayer(), { name: 'srv/draft.html' }, { name: 'etc/resolv.conf', symlink: '/nowhere' }],
      [{ name: 'srv/.wh.draft.html' }, { name: 'srv/index.html', content: version }],
      [{ name: 'opt/bin/serve', content: entryPoint, mode: 0o755 }],
    ],
    config: {
      Entrypoint: ['serve'],
      Cmd: ['httpd', '-f', '-p', '80'],
      WorkingDir: '/srv',
      Env: ['PATH=/opt/bin:/bin', 'GREETING=hello'],
      User: 'web',
      StopSignal: 'SIGQUIT',
    },
  };
}

describe('long: application containers', function () {
  this.timeout(300_000);
  let registry: TestRegistry;
  const cluster = useTestCluster({ name: 'oci', members: 2 });
  const muster = (line: string, ...more: string[]) => runMuster(cluster(), [...line.split(' '), ...more]);
  const inside = (name: string, script: string) => muster(`exec ${name} -- sh -c`, script);
  const get = (name: string) => cluster().get(instances, name);
  const logOf = (name: string) => cluster().kubectl(['logs', name]);
  const push = (version: string) =>
    registry.push('private/web:stable', { layers: [[]], architecture: 'arm64' }, webServer(version));
  /** From the host that it runs on. */
  const assertServes = (name: string, wanted: string, place?: string) =>
    eventually(`${name} serves ${wanted}`, 90_000, async () => {
      const instance = await get(name);
      const member = cluster().lab.member(Number(instance.status?.member?.slice(1)));
      const url = `http://${place ?? addressOf(instance)}/`;
      const { stdout, stderr } = await cluster().onHost(member, [
        'timeout',
        '3',
        'busybox',
        'wget',
        '-qO-',
        url,
      ]);
      assert.equal(stdout, wanted, stderr);
    });

  before(async () => {
    registry = await startRegistry(`${describeNetwork(cluster().lab.spec)}.1`);
    push('one');
    await muster(`remote add ours ${registry.url} --protocol oci`);
  });
  after(() => registry.close());

  it('reports that a private image needs credentials, and pulls it with them', async () => {
    await cluster().apply(
      buildImage('web', { source: { remote: 'ours', alias: 'private/web:stable' }, autoUpdate: true }),
    );
    await eventually('the reason', 60_000, async () =>
      assert.match(
        JSON.stringify((await cluster().get(images, 'web')).status),
        /Secret registry-credentials/,
      ),
    );
    await cluster().kubectl([
      ...['create', 'secret', 'docker-registry', 'registry-credentials', `--docker-server=${registry.url}`],
      ...[`--docker-username=${login.username}`, `--docker-password=${login.password}`],
    ]);
    await cluster().kubectl(['wait', '--for=condition=Ready', 'image/web', '--timeout=90s']);
  });

  it('runs a web server from a manifest, as its image says', async () => {
    const volume = {
      apiVersion: instances.apiVersion,
      kind: 'StorageVolume',
      metadata: { name: 'data' },
      spec: { pool: 'local' },
    };
    const devices = { data: { type: 'disk', disk: { volume: 'data', path: '/data' } } } as const;
    // Not on the member that fetches: a new version has to travel first.
    const member = (await cluster().get(images, 'web')).status?.importer === 'n1' ? 'n2' : 'n1';
    const common = { image: 'web', readiness: { port: 80 }, placement: { member } };
    await cluster().apply(
      buildList([
        volume,
        buildInstance('follows', { ...common, devices, rebuildOnImageUpdate: true }),
        buildInstance('stays', common),
      ]),
    );
    await waitUntilReady(cluster(), ['follows', 'stays']);
    await assertServes('follows', 'one');
    assert.equal(await logOf('follows'), 'pid 1 as 101:102 4 in /srv, hello from /home/web\nto stderr\n');
    assert.equal(
      await inside('follows', 'echo $PWD $GREETING; ls; which serve'),
      '/srv hello\nindex.html\n/opt/bin/serve\n',
    );
  });

  it('has a default route, and resolves its own name and those of other instances', async () => {
    assert.match(await inside('follows', 'ip route'), /^default via /m);
    assert.equal(
      await inside('follows', 'cat /etc/hostname; hostname -i'),
      `follows\n${addressOf(await get('follows'))}\n`,
    );
    assert.equal(await inside('follows', 'wget -qO- http://stays/'), 'one');
  });

  it('cannot change the files that its member mounts into it', async () => {
    const attempt =
      'for f in launch busybox; do mount -o remount,bind,rw /dev/.muster/$f; echo >>/dev/.muster/$f || echo no; done';
    assert.equal(await inside('follows', attempt), 'no\nno\n');
  });

  it('is back after it was killed, and outlives musterd', async () => {
    const { pid = 0, member = '' } = (await get('stays')).status ?? {};
    assert(pid > 1);
    process.kill(pid, 'SIGKILL');
    await eventually('another start', 60_000, async () =>
      assert.notEqual((await get('stays')).status?.pid ?? pid, pid),
    );
    await assertServes('stays', 'one');
    assert.equal((await logOf('stays')).match(/^pid 1/gm)?.length, 2);
    const host = cluster().lab.member(Number(member.slice(1)));
    const before = await get('stays');
    await cluster().kill(host);
    assert.equal(
      (await cluster().onHost(host, ['busybox', 'wget', '-qO-', `http://${addressOf(before)}/`])).stdout,
      'one',
    );
    await cluster().lab.start(host);
    await eventually('a shell', 90_000, () => inside('stays', 'true'));
    assert.equal((await get('stays')).status?.pid, before.status?.pid);
  });

  it('is updated when its image tag changes, if it has opted in, and keeps its volume', async () => {
    const before = await get('stays');
    const follower = await get('follows');
    await inside('follows', 'touch /scratch');
    await muster('image refresh web');
    assert.equal((await get('follows')).status?.pid, follower.status?.pid);
    push('two');
    await muster('image refresh web');
    await assertServes('follows', 'two');
    assert.equal(await inside('follows', 'cat /data/ends; test ! -e /scratch'), 'left by QUIT\n');
    assert.equal((await get('stays')).status?.pid, before.status?.pid);
    await muster('restart stays');
    await assertServes('stays', 'one');
    assert.match(await logOf('stays'), /left by QUIT/);
  });

  it("is launched with Docker's flags, also on a network across all members", async () => {
    const hostAccess = [{ instances: ['default/*'], addresses: ['tcp:0.0.0.0:8080'] }];
    await cluster().kubectl([
      'patch',
      'clusters.muster.dev',
      'cluster',
      '--type=merge',
      '-p',
      JSON.stringify({ spec: { hostAccess } }),
    ]);
    await muster('network create fabric bridge.mode=vxlan');
    await muster(
      'launch ours:private/web:stable own --network fabric -e GREETING=hi --publish 8080:81 -v files:/data -c oci.uid=7 -c oci.gid=logs -c oci.cwd=/new/place -- httpd -f -p 81 -h /srv',
    );
    await assertServes('own', 'two', '127.0.0.1:8080');
    await assertServes('own', 'two', `${addressOf(await get('own'))}:81`);
    assert.match(await logOf('own'), /^pid 1 as 7:4 in \/new\/place, hi from \/$/m);
    assert.equal(await inside('own', 'stat -c %u:%g /data'), '7:4\n');
  });

  it('configures a NIC that is hotplugged while the container runs', async () => {
    await muster('config device add own eth1 nic network=musterbr0');
    await eventually('its address', 30_000, async () =>
      assert.match(await inside('own', 'ip -4 addr show dev eth1'), /inet /),
    );
  });

  it('logs why it cannot start', async () => {
    await muster('launch web lost --no-wait -c oci.entrypoint=missing');
    await eventually('the reason', 60_000, async () =>
      assert.match(await logOf('lost'), /starting missing: No such file/),
    );
    await muster('delete --force lost');
  });

  it('runs the objects translated from a Compose file', async () => {
    registry.push('library/web:latest', webServer('composed'));
    const moved = JSON.stringify({ spec: { url: `${registry.url}/library` } });
    await cluster().kubectl(['patch', 'imageremote', 'docker', '--type=merge', '-p', moved]);
    const file = join(cluster().directory, 'compose.yaml');
    await writeFile(
      file,
      `
x-common: &common { image: web, mem_limit: 64m, cpus: 0.5, stop_grace_period: 5s }
services:
  back_end: { <<: *common, volumes: ['kept:/data'], healthcheck: { test: wget -qO- localhost } }
  front: { <<: *common, user: '0', entrypoint: "sh -c 'until wget -qO- back-end; do sleep 1; done; sleep 999'" }
volumes: { kept: }
`,
    );
    await writeFile(file, await muster(`compose ${file}`));
    await cluster().kubectl(['apply', '-f', file]);
    await waitUntilReady(cluster(), ['back-end', 'front']);
    await eventually('its answer', 60_000, async () => assert.match(await logOf('front'), /composed/));
  });

  it('gives a service the mounts, settings and names of its Compose file', async () => {
    const directory = join(cluster().directory, 'shop');
    await mkdir(join(directory, 'data'), { recursive: true, mode: 0o700 });
    const files = {
      '.env': 'SITE=shop.test\nLINK="https://${SITE}/#in "\n',
      'site.conf': 'one file',
      'key.txt': 'hidden',
      'compose.yaml': `
services:
  store:
    image: web
    user: '0'
    group_add: [logs]
    container_name: shop_store
    hostname: stock
    entrypoint: httpd -f -p 80 -h /srv
    stop_signal: SIGKILL
    environment: { discovery.type: single-node, LINK: $LINK }
    volumes: ['./data:/data:z', './site.conf:/etc/site.conf:ro']
    secrets: [key]
    tmpfs: ['/scratch:size=8m,uid=101']
    sysctls: { net.core.somaxconn: 777, net.ipv4.ip_unprivileged_port_start: 1024 }
    cap_drop: [ALL]
    cap_add: [NET_ADMIN, NET_BIND_SERVICE]
    security_opt: ['no-new-privileges:true']
    read_only: yes
secrets: { key: { file: ./key.txt } }
`,
    };
    for (const [name, text] of Object.entries(files))
      await writeFile(join(directory, name), text, { mode: 0o600 });
    const { stdout, stderr } = await tryMuster(cluster(), ['compose', join(directory, 'compose.yaml')]);
    await muster(/^ {2}muster (cluster grant .*)$/m.exec(stderr)?.[1] ?? stderr);
    await writeFile(join(directory, 'shop.yaml'), stdout);
    await cluster().kubectl(['apply', '-f', join(directory, 'shop.yaml')]);
    await waitUntilReady(cluster(), ['store']);
    await eventually('its alias', 60_000, async () =>
      assert.equal(await inside('store', 'wget -qO- http://shop_store/'), 'composed'),
    );
    const checks = [
      ['cat /etc/site.conf /run/secrets/key', 'one filehidden'],
      ['touch /run/secrets/key /new 2>&1 | grep -c Read-only', '2\n'],
      ['echo written >/data/new; stat -c %u /data/new', '0\n'],
      ['stat -c "%a %u" /scratch; stat -f -c "%T %b" /scratch', '1777 101\ntmpfs 2048\n'],
      ['cd /proc/sys/net; cat core/somaxconn ipv4/ip_unprivileged_port_start', '777\n1024\n'],
      [
        'grep -E "^(Groups|CapEff|NoNewPrivs)" /proc/1/status | xargs',
        'Groups: 4 CapEff: 0000000000001400 NoNewPrivs: 1\n',
      ],
      [
        'tr "\\0" "\\n" </proc/1/environ | grep -E "^(discovery|LINK)" | sort',
        'LINK=https://shop.test/#in \ndiscovery.type=single-node\n',
      ],
      ['hostname', 'stock\n'],
    ] as const;
    for (const [script, wanted] of checks) assert.equal(await inside('store', script), wanted, script);
    assert.equal(await readFile(join(directory, 'data/new'), 'utf8'), 'written\n');
  });

  describe('a project with replicas, an internal network and a job', () => {
    const read = async (name: string) => (await get(name)).status?.exit;
    const assertRuns = (count: number) =>
      eventually(`run ${count} of the job`, 90_000, async () => {
        assert.partialDeepStrictEqual(await read('job'), { code: 0 });
        assert.equal(await muster('file pull job/runs -'), 'run\n'.repeat(count));
      });

    before(async () => {
      registry.push('library/web:latest', webServer('composed'));
      const moved = JSON.stringify({ spec: { url: `${registry.url}/library` } });
      await cluster().kubectl(['patch', 'imageremote', 'docker', '--type=merge', '-p', moved]);
      const file = join(cluster().directory, 'jobs.yaml');
      await writeFile(
        file,
        `
name: jobs
x-common: &common { image: web, user: '0', stop_signal: SIGKILL }
services:
  job: { <<: *common, entrypoint: "sh -c 'echo run >>/runs; [ -e /tried ] || { touch /tried; exit 3; }'" }
  pool: { <<: *common, scale: 2, extra_hosts: ['member:host-gateway', 'far=192.0.2.7'], dns_search: far.test, environment: { TEXT: "a\\nb" } }
  vault: { <<: *common, networks: [back], depends_on: { job: { condition: service_completed_successfully } } }
networks: { back: { internal: true } }
`,
      );
      await writeFile(file, await muster(`compose ${file}`));
      await cluster().kubectl(['apply', '-f', file]);
      await cluster().kubectl(['wait', '--for=condition=Ready', '--timeout=2m', 'instanceset/pool']);
      await waitUntilReady(cluster(), ['vault']);
    });

    it('resolves the service to all replicas, and has the extra names', async () => {
      const addresses = [addressOf(await get('pool-0')), addressOf(await get('pool-1'))];
      await eventually('both addresses', 60_000, async () => {
        const answer = await inside('vault', 'nslookup pool || true');
        for (const address of addresses) assert(answer.split(/\s/).includes(address), answer);
      });
      assert.match(await inside('pool-0', 'cat /proc/1/environ'), /TEXT=a\nb\0/);
      assert.match(await inside('pool-0', 'cat /etc/hosts'), /\.1\tmember\n192\.0\.2\.7\tfar\n$/);
      assert.match(await inside('pool-0', 'cat /etc/resolv.conf'), /^search \S.* far\.test\nnameserver \d/);
    });

    it('lets an internal service reach only its project', async () => {
      const { hostname, port } = new URL(registry.url);
      const probe = `nc -w 3 ${hostname} ${port} </dev/null && echo open || echo closed`;
      await eventually('the ACL', 60_000, async () => {
        assert.equal(await inside('vault', 'wget -qO- http://pool/'), 'composed');
        assert.equal(await inside('pool-0', 'wget -qO- http://vault/'), 'composed');
        assert.deepEqual(
          [await inside('pool-0', probe), await inside('vault', probe)],
          ['open\n', 'closed\n'],
        );
      });
    });

    it('retries the job until it succeeds, and then runs it only on request', async () => {
      await assertRuns(2);
      const exit = await read('job');
      const host = cluster().lab.member(Number((await get('job')).status?.member?.slice(1)));
      await cluster().kill(host);
      await cluster().lab.start(host);
      await eventually('a shell', 90_000, () => inside('pool-1', 'true'));
      await muster('restart pool-1');
      assert.deepEqual(await read('job'), exit);
      await assertRuns(2);
      await muster('start job');
      await assertRuns(3);
      await muster('restart job');
      await assertRuns(4);
    });

    it('leaves an instance with restart policy Never stopped after any exit', async () => {
      await muster('config set vault boot.autorestart=false');
      await muster('restart vault');
      await tryMuster(cluster(), ['exec', 'vault', '--', 'sh', '-c', 'kill -QUIT 1']);
      await eventually('its exit', 60_000, async () =>
        assert.partialDeepStrictEqual((await get('vault')).status, { state: 'Stopped', exit: { code: 0 } }),
      );
    });
  });

  it('resolves an alias on a network over all members', async () => {
    await cluster().kubectl([
      'patch',
      'instance',
      'own',
      '--type=merge',
      '-p',
      '{"spec":{"dnsAliases":["own_too"]}}',
    ]);
    await eventually('the alias', 60_000, async () =>
      assert.equal(await inside('own', 'wget -qO- http://own_too:81/'), 'two'),
    );
  });
});
