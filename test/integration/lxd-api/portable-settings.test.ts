import assert from 'node:assert/strict';
import { profiles } from '../../../src/api/generated/resources.ts';
import { projectRules } from '../../../src/lxd-api/resources/project-config.ts';
import { deviceFieldsByType } from '../../../src/lxd/translate-device.ts';
import type { ConfigAndDevices } from '../../../src/lxd/views/instance-view.ts';
import { eventually } from '../../support/eventually.ts';
import { deviceCases } from '../../support/lxc/key-cases.ts';
import { furnishMuster, keyTables, writeCases } from '../../support/lxc/list-shown-objects.ts';
import { startLxdMember, type LxdMember } from '../../support/lxd-api.ts';

// `long/lxd/portable-settings.test.ts` gives the same cases to LXD and Incus.
describe("LXD's API: settings that were written in Muster's own forms", function () {
  this.timeout(120_000);
  const { signal } = new AbortController();
  const place = { namespace: 'default', name: 'case' };
  const path = '/1.0/profiles/case';
  const [lxd, incus] = ['LXD 5.0.2 (Linux)', 'Incus 6.0.4 (Linux)'].map((name) => ({ 'user-agent': name }));
  let member: LxdMember;
  before(async () => {
    member = await startLxdMember();
    await furnishMuster(member);
  });
  after(() => member[Symbol.asyncDispose]());

  const read = async (headers: Record<string, string>) =>
    (await member.send<ConfigAndDevices>('GET', path, undefined, headers)).metadata;
  const readSpec = async () => (await member.api.get(profiles, place, signal))?.spec;
  async function write(body: object, headers: Record<string, string>): Promise<void> {
    const { code, error } = await member.send('PUT', path, body, headers);
    assert(code < 400, error);
  }
  async function declare(spec: object): Promise<void> {
    await member.api.delete(profiles, place, signal);
    await eventually('the profile to go', 30_000, async () => assert.equal(await readSpec(), undefined));
    const profile = { apiVersion: profiles.apiVersion, kind: profiles.kind, metadata: place, spec };
    await member.api.apply(profiles, profile, { fieldManager: 'test', isForced: true }, signal);
  }

  it('has a case for each key of the tables, and for each key of a device', () => {
    for (const [keys, cases] of Object.values(keyTables))
      assert.deepEqual(Object.keys(cases).sort(), Object.keys(keys).sort());
    for (const [type, fields] of deviceFieldsByType) {
      const covered = deviceCases[type]?.flatMap((one) => Object.keys(one));
      assert.deepEqual(
        covered && Object.values(fields).filter((field) => !covered.includes(field)),
        [],
        type,
      );
    }
  });

  it('has a case for each key of a project that has a field', async () => {
    const shown = new Set<string>();
    for await (const one of writeCases.project(member))
      for (const key of Object.keys((await member.call<ConfigAndDevices>('GET', one.path)).config))
        shown.add(key);
    const keys = Object.entries(projectRules.keys).filter(([, rule]) => !/^(other|user)$/.test(rule.path[0]));
    assert.deepEqual(
      keys.map(([key]) => key).filter((key) => !shown.has(key)),
      [],
    );
  });

  for (const table of ['instance', 'device'] as const)
    it(`keeps each ${table} setting when a client sends back what it has read`, async () => {
      for await (const { title, path: shownAt } of writeCases[table](member)) {
        if (shownAt !== path) continue;
        const before = await readSpec();
        for (const headers of [lxd, incus]) await write(await read(headers), headers);
        assert.deepEqual(await readSpec(), before, title);
      }
    });

  it("shows each client its server's keys and forms", async () => {
    await declare({
      boot: { restartPolicy: 'Always' },
      migration: { bandwidth: '100Mbit' },
      resources: { memory: '1.5Gi', cpuSet: '3', swap: '0' },
      security: { guestSocket: false },
      snapshots: { schedule: '0  3 * * 5-7', expiry: '1d 2d' },
    });
    const common = {
      'limits.cpu': '3-3',
      'limits.memory': '1536MiB',
      'limits.memory.swap': 'false',
      'snapshots.expiry': '3d',
      'snapshots.schedule': '0 3 * * 5,6,0',
    };
    assert.deepEqual((await read(lxd)).config, { ...common, 'security.devlxd': 'false' });
    assert.deepEqual((await read(incus)).config, {
      ...common,
      'boot.autorestart': 'true',
      'security.guestapi': 'false',
    });
  });

  it('returns a key that the server lacks to the client that has set it, and removes it again', async () => {
    await declare({});
    const config = { 'boot.autorestart': 'true', 'migration.bandwidth': '100Mbit' };
    await write({ config }, lxd);
    assert.deepEqual((await read(lxd)).config, config);
    await write({ config: {} }, lxd);
    assert.deepEqual(await readSpec(), {});
  });

  it('keeps what the server lacks of a device when the client changes or copies the device', async () => {
    const tmpfs = { type: 'disk', disk: { path: '/run', source: 'tmpfs:', size: '1Mi' } };
    await declare({ devices: { eth0: { type: 'nic', nic: { network: 'lan', mtu: 1_400 } }, tmpfs } });
    const { devices } = await read(lxd);
    assert.deepEqual(devices, {
      eth0: { type: 'nic', network: 'lan', 'user.muster.mtu': '1400' },
      tmpfs: {
        type: 'none',
        'user.muster.type': 'disk',
        'user.muster.path': '/run',
        'user.muster.size': '1MiB',
        'user.muster.source': 'tmpfs:',
      },
    });
    await write({ devices: { ...devices, eth0: { ...devices.eth0, name: 'lan0' } } }, lxd);
    assert.deepEqual((await readSpec())?.devices, {
      eth0: { type: 'nic', nic: { network: 'lan', mtu: 1_400, name: 'lan0' } },
      tmpfs,
    });
    await declare({});
    await write({ devices }, lxd);
    assert.partialDeepStrictEqual((await readSpec())?.devices, {
      eth0: { nic: { mtu: 1_400 } },
      tmpfs: { disk: { source: 'tmpfs:' } },
    });
  });

  it("refuses cloud-init's data that is not YAML, as LXD does, without repeating it", async () => {
    await declare({});
    for (const config of [
      { 'cloud-init.network-config': 'secret text' },
      { 'cloud-init.user-data': '#cloud-config\npassword: [secret' },
    ]) {
      const { code, error } = await member.send('PUT', path, { config });
      assert.equal(code, 400);
      assert.match(error, /^cloud-init\.[\w-]+: the value is not a YAML map$/);
    }
  });

  it('answers a filter that it does not understand with an error', async () => {
    const list = (filter: string) => member.send('GET', `/1.0/profiles?filter=${encodeURIComponent(filter)}`);
    assert.deepEqual((await list('name eq absent,default')).metadata, ['/1.0/profiles/default']);
    assert.deepEqual(await member.call('GET', '/1.0/projects?filter=name+eq+default'), [
      '/1.0/projects/default',
    ]);
    const { code, error } = await list('nmae eq default');
    assert.equal(code, 400);
    assert.match(error, /unknown field "nmae"/);
  });
});
