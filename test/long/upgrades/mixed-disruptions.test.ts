import assert from 'node:assert/strict';
import path from 'node:path';
import { stopMember } from '../../../scripts/lab/member-process.ts';
import { waitUntilServing } from '../../../scripts/lab/wait-until-serving.ts';
import { ensurePreviousRelease } from '../../support/bare-hosts/previous-release.ts';
import { useTestCluster } from '../../support/cluster.ts';
import {
  checkData,
  get,
  launchSubjects,
  prepareDisruptions,
  runPairs,
} from '../../support/disruptions/pairs.ts';
import { findLeader } from '../../support/observers/member-roles.ts';

describe('long: disruptions during an upgrade from the previous release', function () {
  this.timeout(20 * 60_000);
  this.bail(true); // one member after the other is upgraded
  const upgraded = new Set<string>();
  let previous = '';
  before(async () => {
    previous = await ensurePreviousRelease();
  });
  const cluster = useTestCluster({
    name: 'mixdis',
    members: 3,
    prepare: prepareDisruptions,
    runtime: ({ name }) =>
      upgraded.has(name) ? undefined : { program: [path.join(previous, 'build/bin/musterd')] },
  });

  /** Upgrades the member while an instance shuts down for its move from n3 to n2. */
  async function upgradeDuringMove(number: number): Promise<void> {
    const member = cluster().lab.member(number);
    await using api = cluster().openApi(number === 1 ? 2 : 1);
    const [subject = assert.fail()] = await launchSubjects(cluster(), api, [['move']]);
    const stopping = Promise.withResolvers<true>();
    await subject.onFirst(
      ({ status }) => status?.move?.phase === 'Stopping',
      () => {
        stopping.resolve(true);
      },
      AbortSignal.timeout(60_000),
    );
    const moved = get('move').run(subject);
    await stopping.promise;
    await stopMember(member);
    upgraded.add(member.name);
    await cluster().lab.start(member);
    await waitUntilServing(member);
    await moved;
    await checkData(subject, [get('move')]);
    await subject.removeAll();
  }

  it('completes a move whose source is upgraded', () => upgradeDuringMove(3));

  it('completes a move to an old member while a third one is upgraded', () => upgradeDuringMove(1));

  it('serializes disruptions under an upgraded leader', async () => {
    const { leader } = await findLeader(cluster());
    if (leader.name === 'n2') {
      await stopMember(leader);
      await cluster().lab.start(leader);
      await waitUntilServing(leader);
    }
    await runPairs(cluster(), [
      ['move', 'Copying', 'restart'],
      ['move', 'Starting', 'rebuild'],
      ['restart', 'stopping', 'move'],
      ['move', 'Stopping', 'rename'],
      ['overwrite', 'stopping', 'move'],
    ]);
  });

  it('completes a move whose target is upgraded', () => upgradeDuringMove(2));
});
