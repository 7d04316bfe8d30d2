import type { FeatureLevels } from '../../api/cluster/feature-level.ts';
import type { DriverFamily } from '../../hostagent/host.ts';
import type { OwnMember } from '../../membership/files/member-identity.ts';
import type { ReleasePaths } from './paths.ts';

/** What every part of a running member is given. */
export interface MemberContext extends OwnMember {
  readonly paths: ReleasePaths;
  /** Directories of manifests of this member's own. */
  readonly manifests: readonly string[];
  readonly drivers: DriverFamily;
  readonly version: string;
  readonly featureLevels: FeatureLevels;
}
