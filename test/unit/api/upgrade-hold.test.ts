import assert from 'node:assert/strict';
import { findUpgradeHold, buildFeatureLevelsStatus } from '../../../src/api/cluster/upgrade-hold.ts';
import type { Cluster } from '../../../src/api/generated/cluster.ts';
import { buildMember } from '../../support/build-objects.ts';

const own = { newest: 6, oldest: 1 };
const earlier = '2026-01-01T00:00:00Z';
const now = '2026-01-02T00:00:00Z';
const held = { status: { featureLevel: 5, upgradeHold: { level: 6 } } } as Cluster;

describe('api/cluster/upgrade-hold', () => {
  it('hides the new feature level until a leader of 0.4.0 could no longer act on it', () => {
    assert.equal(
      buildFeatureLevelsStatus(own, undefined, { status: { featureLevel: 5 } } as Cluster, 0).newest,
      5,
    );
    assert.equal(buildFeatureLevelsStatus(own, undefined, held, 0).newest, 6);
    assert.deepEqual(buildFeatureLevelsStatus(own, undefined, {} as Cluster, 0), own);
  });

  it('keeps the time of the upgrade through a restart, but not through a downgrade', () => {
    assert.equal(
      buildFeatureLevelsStatus(own, { newest: 6, since: earlier }, held, Date.parse(now)).since,
      earlier,
    );
    assert.equal(
      buildFeatureLevelsStatus(own, { newest: 5, since: earlier }, held, Date.parse(now)).since,
      now,
    );
  });

  it('shows no hold once all members are downgraded', () => {
    const build = (newest: number) => buildMember('n1', { status: { id: '1', featureLevels: { newest } } });
    assert.equal(findUpgradeHold(held, [build(5)]), undefined);
    assert.equal(findUpgradeHold(held, [build(6)])?.level, 6);
  });
});
