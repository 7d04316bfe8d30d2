import { ownFeatureLevels, type FeatureLevels } from '../api/cluster/feature-level.ts';

/**
 * Returns the feature levels of this release. The variable, such as "2" or "3 from 2", simulates another release, so that an
 * upgrade can be tested with only one. LXD's equivalent is LXD_ARTIFICIALLY_BUMP_API_EXTENSIONS.
 */
export function readFeatureLevels(): FeatureLevels {
  const given = /^(?<newest>\d+)(?: from (?<oldest>\d+))?$/.exec(
    process.env['MUSTER_ARTIFICIAL_FEATURE_LEVEL'] ?? '',
  );
  const { newest, oldest } = given?.groups ?? {};
  if (newest === undefined) return ownFeatureLevels;
  return { newest: Number(newest), oldest: Number(oldest ?? ownFeatureLevels.oldest) };
}
