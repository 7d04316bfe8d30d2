import type { Profile, ProfileSpec } from '../../../api/generated/profile.ts';
import { instances, profiles } from '../../../api/generated/resources.ts';
import type { ClusterConnection } from '../../shared/cluster-connection.ts';
import { UsageError } from '../../../base/usage-error.ts';
import { suggestValidValues } from '../../../base/suggest-valid-values.ts';
import { reportChangeBlocker } from './find-change-blocker.ts';
import { getInstance } from './instance-access.ts';

/** Instances and profiles have the same settings and devices, so the same commands serve both. */
export interface InstanceOrProfile {
  readonly connection: ClusterConnection;
  readonly name: string;
  /** The command prefix, for hints. */
  readonly command: string;
  readonly spec: ProfileSpec;
  /** Takes a merge patch of the spec. */
  readonly change: (spec: object) => Promise<void>;
}

export type InstanceOrProfileKind = 'instance' | 'profile';

export async function openInstanceOrProfile(
  connection: ClusterConnection,
  kind: InstanceOrProfileKind,
  name: string,
): Promise<InstanceOrProfile> {
  const { clusterApi, namespace, signal } = connection;
  if (kind === 'profile') {
    const change = async (spec: object): Promise<void> => {
      await clusterApi.mergePatch(profiles, { namespace, name }, { spec }, {}, signal);
    };
    return {
      connection,
      name,
      command: 'muster profile',
      spec: (await getProfile(connection, name)).spec,
      change,
    };
  }
  const change = async (spec: object): Promise<void> => {
    const changed = await clusterApi.mergePatch(instances, { namespace, name }, { spec }, {}, signal);
    await reportChangeBlocker(connection, changed);
  };
  return {
    connection,
    name,
    command: 'muster config',
    spec: (await getInstance(connection, name)).spec,
    change,
  };
}

export async function getProfile(
  { clusterApi, namespace, signal }: ClusterConnection,
  name: string,
): Promise<Profile> {
  const found = await clusterApi.get(profiles, { namespace, name }, signal);
  if (found !== undefined) return found;
  const names = (await clusterApi.list(profiles, { namespace }, signal)).items.map(
    ({ metadata }) => metadata.name,
  );
  const known =
    names.length === 0 ? 'create one with "muster profile create"' : suggestValidValues(name, names);
  throw new UsageError(`profile "${name}" does not exist in namespace ${namespace}; ${known}`);
}
