import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, writeFile } from 'node:fs/promises';
import path from 'node:path';
import { onHostOf } from '../../scripts/lab/member-process.ts';
import { findCondition } from '../../src/api/conditions.ts';
import type { NetworkZone } from '../../src/api/generated/network-zone.ts';
import { networkPorts, networkZones } from '../../src/api/generated/resources.ts';
import { musterApiVersion } from '../../src/api/meta.ts';
import { clusterTimeoutMs, useTestCluster } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { applyImage } from '../support/workloads/instances.ts';
import { applyNetwork, describeHosts, launchGuests, type Guest } from '../support/workloads/networks.ts';

const nic = { network: 'fabric' };
const secondaryPort = 5_300;

/** A real secondary runs on the host of n2, and has n1 for its primary. */
describe('smoke: DNS zones served to external DNS servers', function () {
  this.timeout(clusterTimeoutMs);
  this.bail(true); // each goes on where the one before it ended
  const cluster = useTestCluster({ name: 'zones', members: 2, prepare: applyImage });
  const cleanUp = new AsyncDisposableStack();
  after(() => cleanUp.disposeAsync());
  const key = randomBytes(32).toString('base64');
  const signedAs = (name: string): string => `-y hmac-sha256:${name}:${key}`;
  let web: Guest;
  let hostsBefore = '';

  const dig = async (server: string, words: string): Promise<string> => {
    const line = `kdig +timeout=2 +retry=0 ${server} ${words}`;
    const { stderr, stdout } = await cluster().onHost(cluster().lab.member(2), line.split(' '));
    return stdout + stderr;
  };
  const primary = (member = 1): string => `@${cluster().lab.member(member).ipAddress} -p 8853`;
  const secondary = `@127.0.0.1 -p ${secondaryPort}`;
  const applyZone = (name: string, more: Partial<NetworkZone['spec']> = {}) => {
    const peers = [
      { name: 'ns', address: cluster().lab.member(2).ipAddress, port: secondaryPort, signed: true },
    ];
    const spec = { networks: ['fabric'], nameservers: ['ns.example.net'], peers, ...more };
    return cluster().apply({ apiVersion: musterApiVersion, kind: 'NetworkZone', metadata: { name }, spec });
  };
  const untilSays = (name: string, words: RegExp) =>
    eventually(`word of ${name}`, 40_000, async () => {
      const { metadata, status } = await cluster().get(networkZones, name);
      const ready = findCondition(status, 'Ready');
      assert.equal(ready?.observedGeneration, metadata.generation);
      assert.match(ready?.message ?? '', words);
    });
  const untilServed = (name: string) => untilSays(name, /created on 2 members/);

  it('reports a missing TSIG key, and serves the zone once the key exists', async () => {
    await applyNetwork(cluster(), 'fabric', {
      type: 'bridge',
      bridge: { mode: 'vxlan' },
      ipv4: { address: '10.201.0.1/24' },
      ipv6: { address: 'fd42:201::1/64', dhcpStateful: true },
    });
    [web] = await launchGuests(cluster(), [{ name: 'web', member: 'n1', nic }]);
    hostsBefore = await describeHosts(cluster());
    await applyZone('example.org', { records: [{ name: 'www', type: 'CNAME', value: 'web.default' }] });
    await untilSays('example.org', /needs example\.org_ns of the Secret zone-keys/);
    const stringData = { 'example.org_ns': key, '0.201.10.in-addr.arpa_ns': key };
    await cluster().apply({
      apiVersion: 'v1',
      kind: 'Secret',
      metadata: { name: 'zone-keys', namespace: 'muster-system' },
      stringData,
    });
    await untilServed('example.org');
    const [port] = await cluster().list(networkPorts);
    const zones = await Promise.all(
      [1, 2].map((member) => dig(primary(member), `${signedAs('example.org_ns')} +short example.org AXFR`)),
    );
    assert.equal(zones[0], zones[1]);
    for (const part of [web.address, port?.status?.ipv6Address ?? '?', 'web.default.example.org.'])
      assert(zones[0]?.includes(part), zones[0]);
  });

  it('serves PTR records in a reverse zone', async () => {
    await applyZone('0.201.10.in-addr.arpa');
    await untilServed('0.201.10.in-addr.arpa');
    assert.equal(await dig(primary(), `+short -x ${web.address}`), 'web.default.example.org.\n');
  });

  it("refuses a zone transfer without that zone's key, and answers no instance", async () => {
    for (const words of ['example.org AXFR', `${signedAs('0.201.10.in-addr.arpa_ns')} example.org AXFR`])
      assert.doesNotMatch(await dig(primary(), words), /web\.default/);
    const { stdout } = await web.runOurs(
      ...`kdig +timeout=2 ${primary()} web.default.example.org`.split(' '),
    );
    assert.match(stdout, /NOTAUTH/);
  });

  it('notifies a secondary of a new instance within seconds', async () => {
    const n1 = cluster().lab.member(1);
    const n2 = cluster().lab.member(2);
    const directory = path.join(cluster().directory, 'secondary');
    await mkdir(directory);
    const config = `server:
  rundir: ${directory}
  listen: 0.0.0.0@${secondaryPort}
database:
  storage: ${directory}
key:
  - id: example.org_ns
    algorithm: hmac-sha256
    secret: ${key}
remote:
  - id: muster
    address: ${n1.ipAddress}@8853
    key: example.org_ns
acl:
  - id: muster
    key: example.org_ns
    action: notify
zone:
  - domain: example.org
    storage: ${directory}
    master: muster
    acl: muster
`;
    await writeFile(path.join(directory, 'knot.conf'), config);
    const [program, ...args] = onHostOf(n2, ['knotd', '-c', path.join(directory, 'knot.conf')]);
    const server = spawn(program, args, { stdio: 'ignore' });
    const ended = once(server, 'exit');
    cleanUp.defer(async () => {
      server.kill();
      await ended;
    });
    const untilKnows = (name: string, { address }: Guest) =>
      eventually(`${name} at the secondary`, 20_000, async () => {
        assert((await dig(secondary, `+short ${name}`)).includes(address));
      });
    await untilKnows('www.example.org', web);
    const [db] = await launchGuests(cluster(), [{ name: 'db', member: 'n2', nic }]);
    // Without being told it would ask again after two minutes.
    await untilKnows('db.default.example.org', db);
    await cleanUp.disposeAsync();
  });

  it('keeps serving the last valid zone while a record is invalid, and reports the record', async () => {
    await applyZone('example.org', { records: [{ name: 'www', type: 'A', value: 'no address' }] });
    await untilSays('example.org', /is invalid for its type/);
    assert.match(await dig(primary(), '+short www.example.org'), /web\.default/);
    await applyZone('example.org', { namespace: 'default' });
    await untilServed('example.org');
    assert.equal(await dig(primary(), '+short web.example.org'), `${web.address}\n`);
  });

  it('answers queries while musterd is down, and cleans up a zone that was deleted meanwhile', async () => {
    await cluster().kill(cluster().lab.member(2));
    assert.equal(await dig(primary(2), '+short web.example.org'), `${web.address}\n`);
    await cluster().kubectl(['delete', 'networkzones', '--all']);
    await cluster().lab.start(cluster().lab.member(2));
    await cluster().kubectl(['delete', 'instance', 'db']);
    await eventually('hosts as before', 30_000, async () => {
      assert.equal(await describeHosts(cluster()), hostsBefore);
    });
  });
});
