import { ownFeatureLevels, type FeatureLevels } from '../api/cluster/feature-level.ts';

/**
 * What this release can do. The variable, such as "2" or "3 from 2", makes it pass for another one, so that an
 * upgrade can be tried out with one release only; LXD has LXD_ARTIFICIALLY_BUMP_API_EXTENSIONS for it.
 */
export function readFeatureLevels(): FeatureLevels {
  const given = /^(?<newest>\d+)(?: from (?<oldest>\d+))?$/.exec(
    process.env['MUSTER_ARTIFICIAL_FEATURE_LEVEL'] ?? '',
  );
  const { newest, oldest } = given?.groups ?? {};
  if (newest === undefined) return ownFeatureLevels;
  return { newest: Number(newest), oldest: Number(oldest ?? ownFeatureLevels.oldest) };
}
