import type { FeatureLevels } from '../../api/cluster/feature-level.ts';
import type { DriverFamily } from '../../hostagent/host.ts';
import type { OwnMember } from '../../membership/files/member-identity.ts';
import type { ReleasePaths } from './paths.ts';

/** The context of every component of a running member. */
export interface MemberContext extends OwnMember {
  readonly paths: ReleasePaths;
  /** This member's own manifest directories. */
  readonly manifests: readonly string[];
  readonly drivers: DriverFamily;
  readonly version: string;
  readonly featureLevels: FeatureLevels;
}
