import assert from 'node:assert/strict';
import path from 'node:path';
import { buildBusyboxImage } from '../../../scripts/build-image.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import {
  clusterGroups,
  clusters,
  images,
  members,
  restrictions,
} from '../../../src/api/generated/resources.ts';
import { musterApiVersion as apiVersion } from '../../../src/api/meta.ts';
import { eventually } from '../../support/eventually.ts';
import { startLxdMember, type LxdMember } from '../../support/lxd-api.ts';
import { lxdPrograms } from '../../support/old-hosts/old-programs.ts';

const { signal } = new AbortController();
const namespace = 'team';

describe("LXD's API: uploads of a restricted client", function () {
  this.timeout(120_000);
  let member: LxdMember;
  const at = (name: string) => path.join(member.cluster.root, name);
  const lxc = (client: string, line: string) =>
    runCommand(path.join(lxdPrograms, 'lxc'), line.split(' '), {
      env: { LXD_DIR: member.directory, LXD_CONF: at(`lxc-${client}`) },
      input: '',
    });
  const findMember = async (name: string) => {
    const fingerprint = /Fingerprint: (\w+)/.exec(await lxc('tenant', `image info prod:${name}`))?.[1];
    const { items } = await member.api.list(images, { namespace }, signal);
    const own = items.filter(({ status }) => status?.digest === `sha256:${fingerprint}`);
    return [...new Set(own.map(({ spec }) => spec.source.member))];
  };

  before(async () => {
    member = await startLxdMember();
    const { cluster } = member;
    const { address } = await cluster.config('n1');
    await member.api.mergePatch(
      clusters,
      { name: 'cluster' },
      { spec: { lxdAPI: { https: true } } },
      {},
      signal,
    );
    await lxc('admin', `project create ${namespace} -c restricted=true`);
    const token = await lxc(
      'admin',
      `config trust add --quiet --name tenant --restricted --projects ${namespace}`,
    );
    await lxc('tenant', `remote add prod ${address} --accept-certificate --password ${token.trim()}`);
    for (const version of [1, 2]) await buildBusyboxImage(at(`${version}.tar.xz`), version);
  });
  after(() => member[Symbol.asyncDispose]());

  it('need no targets', async () => {
    await lxc('tenant', `image import ${at('1.tar.xz')} prod: --alias one`);
    assert.deepEqual(await findMember('one'), ['n1']);
  });

  it('go to a member of the clusterGroups', async () => {
    const { api, cluster } = member;
    assert.equal((await cluster.join('n2', await cluster.token('n1', 'n2'))).code, 0);
    await cluster.start('n2', [], 'sim');
    await api.create(
      clusterGroups,
      { apiVersion, kind: 'ClusterGroup', metadata: { name: 'blue' }, spec: {} },
      signal,
    );
    await eventually('n2 to be online', 30_000, async () =>
      assert.match(await lxc('admin', 'cluster show n2'), /status: Online/),
    );
    await api.mergePatch(members, { name: 'n2' }, { spec: { groups: ['blue'] } }, {}, signal);
    await api.mergePatch(
      restrictions,
      { name: 'default', namespace },
      { spec: { clusterGroups: ['blue'] } },
      {},
      signal,
    );
    await lxc('tenant', `image import ${at('2.tar.xz')} prod: --alias two`);
    assert.deepEqual(await findMember('two'), ['n2']);
  });

  it('can get another alias where they already are', async () => {
    const fingerprint = /Fingerprint: (\w+)/.exec(await lxc('tenant', 'image info prod:one'))?.[1];
    await lxc('tenant', `image alias create prod:again ${fingerprint}`);
    assert.deepEqual(await findMember('again'), ['n1']);
  });
});
