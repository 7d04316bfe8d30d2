import assert from 'node:assert/strict';
import { useTestCluster } from '../../support/cluster.ts';
import { furnishMuster, writeCases } from '../../support/lxc/list-shown-objects.ts';
import { createLxdClient, startLxdMember, type LxdClient, type LxdMember } from '../../support/lxd-api.ts';
import { enableCluster } from '../../support/old-hosts/lxd-cluster.ts';
import { startOldDaemon, type OldDaemon } from '../../support/old-hosts/old-daemon.ts';

const userAgents = { lxd: 'LXD 5.0.2 (Linux)', incus: 'Incus 6.0.4 (Linux)' };

/** The cases that a server refuses, by their title and its error. */
const refusals: readonly (readonly [kinds: string, title: RegExp, error: RegExp])[] = [
  // The keys have passed the validation, and the test has no such storage or server.
  ['lxd', /^(lvm\.|volume\.size|source\.)/, /Custom loop file locations/],
  ['lxd', /^ceph/, /Failed to run: ceph|Missing required source/],
  ['incus', /^acme\./, /Failed to run lego/],
  // The server cannot load the driver here, so it checks no key.
  ['lxd incus', /^network:/, /OVN/],
  ['lxd', /zfs\./, /Error loading "zfs" module/],
  ['incus', /^(ceph|lvm\.|volume\.|source\.|zfs\.)/, /Required tool .* is missing/],
  // The exceptions in docs/reference/lxd-api/index.md.
  ['lxd', /"acls"/, /Invalid device option "security.acls"/],
  ['lxd incus', /^nfs\./, /Unknown driver/],
  ['lxd', /^ceph\.osd\.pool_size/, /Invalid option/],
  ['lxd', /^bgp\./, /Invalid network configuration key: bgp/],
  ['lxd', /^(acme\.|cluster\.healing_threshold)/, /'(acme\.\w+|cluster\.healing_threshold)'.*unknown key/],
];

interface Shown {
  readonly config: Record<string, string>;
  readonly devices?: object;
  readonly driver?: string;
  readonly type?: string;
}

async function createAndDelete(server: LxdClient, collection: string, body: object): Promise<void> {
  await server.call('POST', collection, { ...body, name: 'case' });
  await server.call('DELETE', `${collection}/case`);
}

/** Gives what Muster has shown to the other server. A profile takes the keys of both types of instances. */
const give: Record<string, (server: LxdClient, shown: Shown) => Promise<unknown>> = {
  instance: (server, { config }) =>
    server.call('PUT', '/1.0/profiles/case', { config: withoutState(config) }),
  device: (server, { devices }) => server.call('PUT', '/1.0/profiles/case', { devices }),
  network: (server, { config, type }) => createAndDelete(server, '/1.0/networks', { config, type }),
  // LXD validates a pool's keys before its source, so this creates no volume group.
  pool: (server, { config, driver }) =>
    createAndDelete(server, '/1.0/storage-pools', {
      config: driver === 'lvm' ? { ...config, source: '/absent' } : config,
      driver,
    }),
  volume: (server, { config }) =>
    createAndDelete(server, '/1.0/storage-pools/local/volumes/custom', { config }),
  project: (server, { config }) => createAndDelete(server, '/1.0/projects', { config }),
  server: (server, { config: { 'cluster.https_address': _address, ...config } }) =>
    server.call('PATCH', '/1.0', { config }),
};

/** `lxc copy` drops these too. */
function withoutState(config: object): object {
  return Object.fromEntries(Object.entries(config).filter(([key]) => !key.startsWith('volatile.')));
}

describe("long: LXD and Incus accept what Muster's LXD API shows", function () {
  this.timeout(600_000);
  const cluster = useTestCluster({ name: 'portab', members: 1 });

  for (const [kind, userAgent] of Object.entries(userAgents))
    describe(kind, () => {
      let muster: LxdMember;
      let old: OldDaemon;
      const stack = new AsyncDisposableStack();
      before(async () => {
        muster = stack.use(await startLxdMember());
        await furnishMuster(muster);
        const host = cluster().lab.member(1);
        stack.defer(async () => {
          await cluster().onHost(host, ['sh', '-c', 'ip link del wire0; ip link del lan; :']);
        });
        old = stack.use(await startOldDaemon(kind, host));
        await cluster().onHost(host, ['sh', '-ec', 'ip link add wire0 type veth peer name end0']);
        for (const line of [
          'storage create local dir',
          'storage volume create local data',
          'network create lan ipv4.address=10.199.0.1/24 ipv6.address=fd42:199::1/64 ipv6.dhcp.stateful=true',
          'network acl create web',
          'profile create case',
        ])
          await old.client(...line.split(' '));
      });
      after(() => stack.disposeAsync());

      for (const [table, write] of Object.entries(writeCases))
        it(`takes each ${table} setting`, async () => {
          const server = createLxdClient(old.socket);
          const problems: string[] = [];
          // A server outside a cluster crashes on a change of the offline threshold.
          if (table === 'server') await enableCluster(old);
          for await (const { title, path } of write(muster)) {
            const shown = await muster.send<Shown>('GET', path, undefined, { 'user-agent': userAgent });
            assert.equal(shown.code, 200, `${title}: ${shown.error}`);
            const error = await give[table](server, shown.metadata).then(() => '', String);
            const isKnown = refusals.some(
              ([name, key, cause]) => name.includes(kind) && key.test(title) && cause.test(error),
            );
            if (error !== '' && !isKnown) problems.push(`${title}\n    ${error}`);
          }
          assert(problems.length === 0, problems.join('\n'));
        });
    });
});
