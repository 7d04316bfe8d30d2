import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { cp, readFile } from 'node:fs/promises';
import path from 'node:path';

import { ownFeatureLevels, baseLevel } from '../../src/api/cluster/feature-level.ts';
import type { KubernetesObject } from '../../src/api/meta.ts';
import { clusterTimeoutMs } from '../support/cluster.ts';
import { eventually } from '../support/eventually.ts';
import { createFixtureHost, startFixtureNfs, type FixtureHost } from '../support/members/fixture-host.ts';

const fixtures = path.join(import.meta.dirname, '../fixtures/releases');
const commits = readdirSync(fixtures).filter((name) => /^[0-9a-f]{8}$/.test(name));
const restoreFlags = '--data-dir "$DIR" --name n1 --address 127.0.0.1:8443';

interface List {
  readonly items: readonly (KubernetesObject & { readonly status?: unknown })[];
}

describe('cluster: what earlier commits have stored', function () {
  this.timeout(clusterTimeoutMs);
  let host: FixtureHost;

  beforeEach(async () => {
    host = await createFixtureHost();
    await cp(fixtures, host.directory, { recursive: true });
  });
  afterEach(() => host[Symbol.asyncDispose]());

  const readFixture = (name: string): Promise<string> => readFile(path.join(fixtures, name), 'utf8');

  async function expectOutput(script: string, wanted: string): Promise<void> {
    await eventually(script, 60_000, async () => assert.equal((await host.run(script)).trim(), wanted));
  }

  async function expectObjects(commit: string): Promise<void> {
    const stored = JSON.parse(await readFixture(`${commit}/objects.json`)) as List;
    const found = JSON.parse(await host.run('kubectl get -f objects.yaml -o json')) as List;
    assert.equal(stored.items.length, 5);
    for (const [index, { status: _status, metadata, ...content }] of stored.items.entries()) {
      const { uid, name, creationTimestamp, labels } = metadata;
      const kept = { uid, name, creationTimestamp, ...(labels === undefined ? {} : { labels }) };
      assert.partialDeepStrictEqual(found.items[index], { ...content, metadata: kept });
    }
  }

  /** The fixtures have no binaries, so the instance gets the host's BusyBox before it starts. */
  async function expectInstanceFiles(): Promise<void> {
    await host.run(`
      kubectl wait --for=jsonpath={.status.state}=Stopped instance/web --timeout=60s
      for disk in "$DIR"/pools/local/instances/default_web_????????????; do cp /bin/busybox "$disk/rootfs/bin"; done
      muster start web`);
    const look = 'cat /kept/soft; stat -c "%u:%g %a %h" /kept/file; stat -c %u /bin; echo new >/kept/new';
    assert.equal(await host.run(`muster exec web -- sh -ec '${look}'`), 'precious\n1000:50 4750 2\n0\n');
  }

  for (const commit of commits) {
    it(`opens the data directory of ${commit}, with its disk, lease, image and file to import`, async () => {
      await host.run(
        `tar --numeric-owner --xattrs --xattrs-include='*' -xf ${commit}/member.tar.xz; start_member`,
      );
      await expectObjects(commit);
      const level = 'kubectl get cluster cluster -o jsonpath={.status.featureLevel}';
      await expectOutput(`echo $(($(${level}) >= ${baseLevel}))`, '1');
      // A field of level 4.
      const proxy = '{"ignoreHosts":["example.org"]}';
      const patch = `kubectl patch cluster cluster --type=merge -p '{"spec":{"proxy":${proxy}}}'`;
      assert.equal(await host.run(`${patch} -o jsonpath={.spec.proxy}`), proxy);
      await expectInstanceFiles();
      const nic = `muster exec web -- ip addr show eth0 | awk '/ether|inet / { sub("/.*", "", $2); print $2 }' | xargs`;
      await expectOutput(nic, (await readFixture(`${commit}/lease.txt`)).trim());
      const spec = { source: { file: 'tiny.tar.xz', member: 'n1' } };
      const image = { apiVersion: 'muster.dev/v1alpha1', kind: 'Image', metadata: { name: 'again' }, spec };
      await host.run(
        `muster launch --no-start tiny second </dev/null
        kubectl create -f -
        kubectl wait --for=condition=Imported image/again --timeout=60s`,
        JSON.stringify(image),
      );
      // Every pool lets the root of any container pass, and the first release's did not.
      assert.equal(await host.run('stat -c %a "$DIR"/pools/local{,/instances}'), '711\n711\n');
      await host.run('muster cluster upgrade --finish');
      await expectOutput(level, String(ownFeatureLevels.newest));
    });
  }

  it('opens the NFS pool of daaa44c8, with a file system volume, and a raw disk with its snapshot', async () => {
    await host.run(`
      tar --numeric-owner --xattrs --xattrs-include='*' -xf daaa44c8/member.tar.xz
      tar --numeric-owner -xf daaa44c8/nfs-export.tar.xz`);
    await startFixtureNfs(host);
    await host.run('start_member');
    await expectInstanceFiles();
    await host.run('muster volume attach nas files web /srv');
    await expectOutput('muster exec web -- cat /srv/note', 'on the server');
    for (const [source, copy] of [
      ['raw', 'current'],
      ['raw/first', 'earlier'],
    ]) {
      await host.run(`muster volume copy nas/${source} local/${copy}`);
      const disk = `"$(kubectl get storagevolume ${copy} -o jsonpath={.status.path})/root.img"`;
      const read = `head -c 5 ${disk}; tail -c 3 ${disk}; stat -c ' %s' ${disk}`;
      assert.equal(await host.run(read), `startend ${4 * 1024 ** 2}\n`);
    }
  });

  it('restores a volume and its snapshot from the trash of 25d4bd6e', async () => {
    await host.run(
      `tar --numeric-owner --xattrs --xattrs-include='*' -xf 25d4bd6e/member.tar.xz; start_member`,
    );
    await eventually('the restore', 60_000, () => host.run('muster trash restore --volume erased'));
    await host.run('muster volume copy local/erased/first local/earlier');
    for (const name of ['erased', 'earlier'])
      assert.equal(
        await host.run(`cat "$(kubectl get storagevolume ${name} -o jsonpath={.status.path})/note"`),
        'in the trash\n',
      );
  });

  it('keeps the snapshot settings, grants, WireGuard key and start order of 598d3111', async () => {
    await host.run(`
      tar --numeric-owner --xattrs --xattrs-include='*' -xf 598d3111/member.tar.xz
      start_member
      muster cluster upgrade --finish
      muster restore web tuned --with-settings`);
    assert.equal(await host.run('muster config get web limits.memory'), '96Mi\n');
    const select = (text: string): unknown =>
      (JSON.parse(text) as { items: { spec: object; status: Record<string, unknown> }[] }).items.map(
        // `--finish` has added `upgradeHold`.
        ({ spec, status }) => [{ ...spec, upgradeHold: undefined }, status['wireGuardKey']],
      );
    assert.deepEqual(
      select(await host.run('kubectl get -f 598d3111/settings.json -o json')),
      select(await readFixture('598d3111/settings.json')),
    );
  });

  it("keeps the witness and a member's pool size of 04f4c5b5", async () => {
    await host.run(
      `tar --numeric-owner --xattrs --xattrs-include='*' -xf 04f4c5b5/member.tar.xz; start_member`,
    );
    await expectOutput(
      "kubectl get member n2 n3 -o jsonpath='{.items[*].spec.roles[*]}'",
      'event-hub witness',
    );
    await expectOutput("kubectl get storagepool sized -o jsonpath='{.spec.members[*].size}'", '2GiB');
    await eventually('the import', 60_000, () => host.run('muster import 04f4c5b5/export.tar copy'));
    await expectOutput(
      'cat "$(kubectl get storagevolume copy-data -o jsonpath={.status.path})/note"',
      'captured',
    );
  });

  for (const commit of ['afc40a17', '6054d18d']) {
    it(`keeps the overruled field and the tombstone of ${commit}`, async () => {
      await host.run(
        `tar --numeric-owner --xattrs --xattrs-include='*' -xf ${commit}/member.tar.xz; start_member`,
      );
      const apply = 'kubectl apply --server-side --force-conflicts -f';
      await expectOutput(
        `${apply} ${commit}/site.json -o jsonpath='{.metadata.labels.muster\\.dev/replica-mode}'`,
        'leader',
      );
      await assert.rejects(host.run(`${apply} ${commit}/once.json`), /deleted after it had finished/);
    });
  }

  it('keeps the policy and the expiry of d15109eb, and restores a volume from its muster-cluster-backup/4', async () => {
    const backup = '"$PWD/backups" --key-file d15109eb/backup.key';
    await host.run(`
      tar --numeric-owner --xattrs --xattrs-include='*' -xf d15109eb/member.tar.xz
      tar -xf d15109eb/cluster-backup.tar.xz
      grep -q muster-cluster-backup/4 backups/*/backup.json
      start_member
      muster backup verify ${backup}`);
    await expectOutput('kubectl get instance web -o jsonpath={.spec.expiresAt}', '2126-01-01T00:00:00Z');
    assert.match(await host.run('muster volume create local unowned 2>&1'), /the label "owner" is required/);
    await eventually('the restore', 60_000, () => host.run(`muster backup restore ${backup} --volume v42`));
    await expectOutput(
      'cat "$(kubectl get storagevolume v42 -o jsonpath={.status.path})/note"',
      'in the second repository',
    );
  });

  it('restores muster-backup/1', async () => {
    await host.run(`
      gunzip 3efc411a/backup.tar.gz
      musterd cluster restore 3efc411a/backup.tar ${restoreFlags}
      start_member`);
    await expectObjects('3efc411a');
  });

  it('imports muster-export/1, with its snapshot', async () => {
    await host.run(`musterd init ${restoreFlags} --no-run; start_member`);
    await eventually('the objects', 60_000, () => host.run("kubectl apply -f objects.yaml -l '!team'"));
    await host.run('muster import 97522a7b/export.tar');
    assert.equal(
      await host.run("kubectl get instance web -o jsonpath='{.spec.config.user\\.note}'"),
      'grüße',
    );
    await host.run(
      'rm -r "$DIR"/pools/local/instances/default_web_????????????/rootfs/kept; muster restore web first',
    );
    await expectInstanceFiles();
  });

  it('restores the snapshot with volumes of a41ede6a, and imports muster-export/2', async () => {
    await host.run(`
      tar --numeric-owner --xattrs --xattrs-include='*' -xf a41ede6a/member.tar.xz
      start_member`);
    await eventually('the restore', 60_000, () => host.run('muster restore db whole'));
    await host.run('muster import a41ede6a/export.tar copy');
    for (const name of ['data', 'copy-data'])
      await expectOutput(
        `cat "$(kubectl get storagevolume ${name} -o jsonpath={.status.path})/note"`,
        'captured',
      );
  });

  it('restores one instance of muster-cluster-backup/1 into another cluster', async () => {
    await host.run(`
      tar -xf 3e5d5bdf/cluster-backup.tar.xz
      musterd init ${restoreFlags} --no-run
      start_member`);
    await expectOutput('kubectl get profile default -o name', 'profile.muster.dev/default');
    await host.run('kubectl wait --for=condition=Ready storagepool/local --timeout=60s');
    const restore = 'muster backup restore "$PWD/backups" --key-file 3e5d5bdf/backup.key --instance web';
    await assert.rejects(
      host.run(restore),
      /instance web needs what namespace default lacks: Network shopnet/,
    );
    await host.run(`muster network create shopnet </dev/null; ${restore}`);
    await expectInstanceFiles();
  });

  it('verifies muster-cluster-backup/3, and reads a file from its chunked disk data', async () => {
    const backup = '"$PWD/backups" --key-file 3c7ef376/backup.key';
    await host.run(`
      tar -xf 3c7ef376/cluster-backup.tar.xz
      grep -q muster-cluster-backup/3 backups/*/backup.json
      muster backup verify ${backup}
      muster backup file pull ${backup} --volume pieces/large large`);
    assert.equal(
      await host.run("head -c 5 large; tail -c 3 large; stat -c ' %s' large"),
      `startend ${9 * 1024 ** 2 + 3}\n`,
    );
  });

  for (const [version, commit] of [
    [1, '3e5d5bdf'],
    [2, '8df33392'],
  ] as const) {
    it(`restores muster-cluster-backup/${version}, with its disk and image`, async () => {
      const backup = `"$PWD/backups" --key-file ${commit}/backup.key`;
      await host.run(`
        tar -xf ${commit}/cluster-backup.tar.xz
        muster backup verify ${backup}
        musterd cluster restore ${backup} ${restoreFlags}
        start_member
        muster backup restore ${backup}
        muster launch --no-start tiny second`);
      await expectObjects(commit);
      await expectInstanceFiles();
    });
  }
});
