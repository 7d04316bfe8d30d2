import assert from 'node:assert/strict';
import path from 'node:path';
import { stopMember } from '../../../scripts/lab/member-process.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { ensureRelease, release020 } from '../../support/bare-hosts/previous-release.ts';
import { runMuster } from '../../support/clients/run-muster.ts';
import { useTestCluster } from '../../support/cluster.ts';
import { eventually } from '../../support/eventually.ts';
import { provideUbuntuLikeImage } from '../../support/images/stock-images.ts';
import { buildInstance } from '../../support/workloads/instances.ts';

const seed = '/var/lib/cloud/seed/nocloud-net';
/** As in the `/cloud` variants of the `images:` remote. The MTU shows whose network configuration was applied. */
const seedTemplates = {
  [`${seed}/meta-data`]: 'instance-id: {{ container.name }}\nlocal-hostname: {{ container.name }}\n',
  [`${seed}/user-data`]: '#cloud-config\n{}\n',
  [`${seed}/vendor-data`]: '#cloud-config\n{}\n',
  [`${seed}/network-config`]:
    'version: 1\nconfig: [{type: physical, name: eth0, mtu: 1400, subnets: [{type: dhcp}]}]\n',
};
const userData = '--config=cloud-init.user-data=#cloud-config\nruncmd: ["echo ran >>/root/runs"]\n';
const describeSetUp =
  'cat /var/lib/cloud/data/instance-id /etc/ssh/ssh_host_*.pub /etc/netplan/* /root/runs 2>/dev/null; ls /home';

describe('long: images that rely on cloud-init and netplan', function () {
  this.timeout(30 * 60_000);
  this.bail(true); // the member begins as 0.2.0, and is then upgraded
  let previous: string | undefined;
  before(async () => {
    previous = await ensureRelease(release020);
  });
  const cluster = useTestCluster({
    name: 'stock',
    members: 1,
    runtime: () =>
      previous === undefined ? undefined : { program: [path.join(previous, 'build/bin/musterd')] },
  });
  const muster = (line: string, ...more: readonly string[]) =>
    runMuster(cluster(), [...line.split(' '), ...more]);
  const inside = async (name: string, script: string) =>
    (await muster(`exec ${name} -- sh -c`, script)).trim();
  const waitForBoot = (name: string) =>
    eventually(`the boot of ${name}`, 300_000, async () => {
      assert.match(await inside(name, 'systemctl is-system-running --wait || :'), /^(running|degraded)$/);
    });

  async function assertSetUp(name: string): Promise<void> {
    const script =
      'ip -4 -o address show eth0 | wc -l; id -un 1000; ls /etc/ssh/ssh_host_ed25519_key; hostname';
    assert.equal(await inside(name, script), `1\ndebian\n/etc/ssh/ssh_host_ed25519_key\n${name}`);
    assert.equal(await inside(name, 'systemctl is-system-running --wait || systemctl --failed'), 'running');
  }

  it('does not change containers created by release 0.2.0', async () => {
    for (const [alias, templates] of Object.entries({ ubuntu: {}, templated: seedTemplates })) {
      const { metadata, rootfs } = await provideUbuntuLikeImage(templates);
      await muster(`image import ${metadata} ${rootfs} --alias ${alias}`);
    }
    const old = {
      'old-plain': ['ubuntu'],
      'old-seeded': ['ubuntu', userData],
      'old-templated': ['templated'],
      'old-both': ['templated', userData],
    };
    const names = Object.keys(old);
    for (const [name, [image = '', ...flags]] of Object.entries(old))
      await muster(`launch ${image} ${name} --no-wait`, ...flags);
    const describeAll = () =>
      Promise.all(names.map((name) => waitForBoot(name).then(() => inside(name, describeSetUp))));
    const before = await describeAll();
    assert.deepEqual(
      before.map((text) => text.includes('ssh-ed25519')),
      [false, true, true, true],
    );

    previous = undefined;
    const member = cluster().lab.member(1);
    await stopMember(member);
    await cluster().lab.start(member);
    await waitUntilServing(member);
    await eventually('the check of what runs', 120_000, () => muster('list'));
    await muster('stop --force', ...names);
    await muster('start --no-wait', ...names);
    assert.deepEqual(await describeAll(), before);
    await muster('delete --force', ...names);
  });

  it('sets up a container without user data before the launch returns', async () => {
    await muster('launch ubuntu plain');
    await assertSetUp('plain');
  });

  it('initializes a container only once, and initializes its copy again', async () => {
    const before = await inside('plain', describeSetUp);
    await muster('restart plain');
    await waitForBoot('plain');
    assert.equal(await inside('plain', describeSetUp), before);
    await muster('copy plain twin');
    await muster('start twin');
    await waitForBoot('twin');
    await assertSetUp('twin');
    assert(!before.includes(await inside('twin', 'cat /etc/ssh/ssh_host_ed25519_key.pub')));
  });

  it('applies user data that is added later', async () => {
    await muster('config set plain', userData.replace('--config=', ''));
    await muster('restart plain');
    await waitForBoot('plain');
    assert.equal(await inside('plain', 'cat /root/runs'), 'ran');
  });

  it('gives a network to a container with user data', async () => {
    await muster('launch ubuntu seeded', userData);
    await assertSetUp('seeded');
    assert.equal(await inside('seeded', 'cat /root/runs'), 'ran');
  });

  it('reports user data that is not valid YAML', async () => {
    const broken = '#cloud-config\nruncmd: ["a"\n  b: {';
    await assert.rejects(
      muster('launch ubuntu broken', `--config=cloud-init.user-data=${broken}`),
      /not a YAML map/,
    );
    await cluster().apply(buildInstance('broken', { image: 'ubuntu', cloudInit: { userData: broken } }));
    const condition = '--for=jsonpath={.status.conditions[?(@.type=="Ready")].reason}=CloudInitFailed';
    await cluster().kubectl(['wait', condition, 'instance/broken', '--timeout=3m'], { timeoutMs: 200_000 });
  });

  it('applies the network configuration of the templates, with and without user data', async () => {
    await muster('launch templated own');
    await muster('launch templated both', userData);
    for (const name of ['own', 'both']) {
      await assertSetUp(name);
      assert.equal(await inside(name, 'cat /sys/class/net/eth0/mtu'), '1400');
    }
    assert.equal(await inside('both', 'cat /root/runs'), 'ran');
  });
});
