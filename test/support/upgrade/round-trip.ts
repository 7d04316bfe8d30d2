import assert from 'node:assert/strict';
import { mkdir } from 'node:fs/promises';
import path from 'node:path';

import { stopMember } from '../../../scripts/lab/member-process.ts';
import { musterdProgram, musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { runCommand } from '../../../scripts/lab/run-command.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { readVersionOf } from '../../../scripts/package/stage-release.ts';
import { root } from '../../../scripts/root.ts';
import { ownFeatureLevels } from '../../../src/api/cluster/feature-level.ts';
import { clusters, members } from '../../../src/api/generated/resources.ts';
import { findPreviousRelease } from '../bare-hosts/previous-release.ts';
import { useBrowser } from '../browser/use-browser.ts';
import { tryMuster } from '../clients/run-muster.ts';
import { useTestCluster } from '../cluster.ts';
import { eventually } from '../eventually.ts';
import { applyImage } from '../workloads/instances.ts';
import { bootMs, importMachineImage } from '../workloads/machines.ts';
import { readWork, storeWork, type Muster } from './stored-work.ts';
import { useUnsafeDefaults } from './unsafe-defaults.ts';

interface Release {
  readonly version: string;
  readonly muster: readonly [string, ...string[]];
  readonly musterd: readonly [string, ...string[]];
}

export interface RoundTripOptions {
  readonly name: string;
  /** Adds a VM, works at every step and with mixed releases, and reads the work of all earlier steps. */
  readonly isWhole: boolean;
}

const { newest } = ownFeatureLevels;

async function findReleases(): Promise<Record<'current' | 'previous', Release>> {
  const current = { version: await readVersionOf(root), muster: musterProgram(), musterd: musterdProgram() };
  const tree = await findPreviousRelease();
  if (tree === undefined) {
    console.log(
      '      This checkout lacks the previous release, so this release imitates its feature level.',
    );
    const musterd = ['env', `MUSTER_ARTIFICIAL_FEATURE_LEVEL=${newest - 1}`, ...current.musterd] as const;
    return { current, previous: { ...current, musterd } };
  }
  const muster = path.join(tree, 'build/bin/muster');
  const musterd = path.join(tree, 'build/bin/musterd');
  return { current, previous: { version: await readVersionOf(tree), muster: [muster], musterd: [musterd] } };
}

/** Registers the tests in which three members go from the previous release to this one, back, forward, and finish. */
export function testRoundTrip({ name, isWhole }: RoundTripOptions): void {
  let current: Release;
  let previous: Release;
  before(async () => {
    ({ current, previous } = await findReleases());
  });
  const installed = new Map<string, Release>();
  const releaseOf = (member: string): Release => installed.get(member) ?? previous;
  const cluster = useTestCluster({
    name,
    members: 3,
    prepare: applyImage,
    runtime: (member) => ({ program: releaseOf(member.name).musterd }),
  });
  const flow = useBrowser(cluster);
  const muster: Muster = (line, ...more) => {
    const [program, ...first] = releaseOf('n1').muster;
    const options = { env: cluster().kubectlEnv, input: '', timeoutMs: bootMs };
    return runCommand(program, [...first, ...line.split(' '), ...more], options);
  };
  const unsafe = useUnsafeDefaults(cluster, muster, () => previous.version === current.version);
  const readStatus = async () => (await cluster().get(clusters, 'cluster')).status;
  const readUntil = () =>
    eventually(
      'the end of the hold',
      30_000,
      async () => (await readStatus())?.upgradeHold?.until ?? assert.fail(),
    );
  const guests = isWhole ? ['container', 'vm'] : ['container'];
  const stored: string[] = [];
  let firstUntil = '';

  async function install(release: Release, ...numbers: readonly number[]): Promise<void> {
    for (const member of numbers.map((number) => cluster().lab.member(number))) {
      installed.set(member.name, release);
      await stopMember(member);
      await cluster().lab.start(member);
      await waitUntilServing(member);
      await eventually(`${member.name} with ${release.version}`, 60_000, async () => {
        const { status } = await cluster().get(members, member.name);
        assert.deepEqual([status?.state, status?.version], ['Online', release.version]);
      });
    }
  }

  async function work(step: string, level: number): Promise<void> {
    for (const earlier of isWhole ? stored : stored.slice(-1))
      await readWork(muster, cluster().directory, earlier);
    await storeWork(muster, cluster().directory, step);
    stored.push(step);
    await expectUndisturbed(level);
  }

  /** A restart would empty /dev. */
  async function expectUndisturbed(level: number): Promise<void> {
    for (const guest of guests) assert.equal(await muster(`exec ${guest} -- cat /dev/mark`), 'running\n');
    assert.equal((await readStatus())?.featureLevel, level);
  }

  it('creates test data with the previous release', async () => {
    const backups = path.join(cluster().directory, 'backups');
    await mkdir(backups);
    await muster(`backup create nightly ${backups} --member n1 --keep 20 --key-file ${backups}.key`);
    await muster('launch busybox container --target n2');
    if (isWhole) {
      await importMachineImage(cluster());
      await muster('launch guest vm --vm --target n3 -c limits.memory=256MiB -d root,size=128MiB');
    }
    for (const guest of guests)
      await eventually(guest, bootMs, () => muster(`exec ${guest} -- sh -c`, 'echo running >/dev/mark'));
    await work('before', newest - 1);
    await unsafe.create();
  });

  it('closes a published port and a formerly privileged container, and keeps a backup without a key running', async () => {
    await install(current, 3);
    if (isWhole) await work('mixed', newest - 1);
    await install(current, 1, 2);
    await unsafe.closeAfterUpgrade();
  });

  it('does not finish until that backup has a key, and still restores its earlier runs', () =>
    unsafe.chooseKey());

  it('holds the feature level for a week after the upgrade', async () => {
    firstUntil = await readUntil();
    assert.equal(Math.round((Date.parse(firstUntil) - Date.now()) / 3_600_000), 168);
    for (const command of ['cluster list', 'doctor']) {
      const { stdout, stderr } = await tryMuster(cluster(), command.split(' '));
      assert.match(
        stdout + stderr,
        new RegExp(`held at ${newest - 1} until ${firstUntil}[^]*upgrade --finish`),
      );
    }
    await work('upgraded', newest - 1);
  });

  flow('shows the upgrade hold on the web page', 'members', async (visit) => {
    await visit.see(visit.find('note', 'Upgrade'), `held at ${newest - 1} until ${firstUntil}`);
  });

  it('writes a backup that the previous release restores', async () => {
    const [program, ...first] = previous.musterd;
    const at = (file: string): string => path.join(cluster().directory, file);
    const flags = ['--data-dir', at('restored'), '--name', 'n1', '--address', '127.0.0.1:8443'];
    await runCommand(
      program,
      [...first, 'cluster', 'restore', at('backups'), '--key-file', at('backups.key'), ...flags],
      {
        timeoutMs: 60_000,
      },
    );
  });

  it('downgrades to the previous release, which reads the data that this release has stored', async () => {
    await install(previous, 2);
    if (isWhole) await work('returning', newest - 1);
    await install(previous, 1, 3);
    await work('returned', newest - 1);
    await unsafe.checkAfterDowngrade();
    // No leader may raise the level and report a hold of that level at once.
    const raise = JSON.stringify({ status: { featureLevel: newest, upgradeHold: { level: newest } } });
    await assert.rejects(
      cluster().kubectl(['patch', 'cluster/cluster', '--subresource=status', '--type=merge', '-p', raise]),
      /the feature level is held/,
    );
  });

  it('restarts the one-week feature level hold at the next upgrade', async () => {
    for (const { status } of await cluster().list(members))
      assert.equal(status?.featureLevels?.since, undefined);
    await install(current, 1, 2, 3);
    await eventually('a later end', 30_000, async () => assert((await readUntil()) > firstUntil));
    if (isWhole) await work('again', newest - 1);
  });

  it('finishes the upgrade, after which the previous release is refused', async () => {
    await muster('cluster upgrade --finish');
    assert.equal((await readStatus())?.upgradeHold, undefined);
    await (isWhole ? work('finished', newest) : readWork(muster, cluster().directory, 'returned'));
    await expectUndisturbed(newest);
    await unsafe.checkAfterFinish();
    const [program, ...first] = previous.musterd;
    if (previous.version !== current.version)
      await assert.rejects(
        runCommand(program, [...first, 'run', '--data-dir', cluster().lab.member(3).dataDirectory]),
        /a newer release migrated it/,
      );
  });
}
