import type { InstanceSpec } from '../../api/generated/instance.ts';
import { profiles } from '../../api/generated/resources.ts';
import { printValue } from '../shared/sanitize-console.ts';
import { formatYaml } from '../shared/yaml.ts';
import { withCluster, type ClusterConnection } from '../shared/cluster-connection.ts';
import { expandSpec } from '../../api/instance/expand-spec.ts';
import { getInstance } from './shared/instance-access.ts';
import { openInstanceOrProfile } from './shared/configured.ts';
import { configPatchFor, readConfigKey } from '../../lxd/instance-settings.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import type { GlobalFlags } from '../program/flags.ts';
import { changeSettings, isClusterSettingArgument, printSetting, unsetSetting } from '../cluster/settings.ts';
import { getCluster } from '../shared/forms/edit-settings.ts';

interface ConfigFlags extends GlobalFlags {
  readonly namespace?: string;
}

interface ExpandedFlags {
  readonly expanded?: boolean;
}

/** Prints an instance's spec, or without a name the cluster's. */
export async function printSpec(
  connection: ClusterConnection,
  name: string | undefined,
  flags: ExpandedFlags = {},
): Promise<void> {
  const spec =
    name === undefined ? (await getCluster(connection)).spec : await readSpec(connection, name, flags);
  process.stdout.write(formatYaml(spec ?? {}));
}

async function readSpec(
  connection: ClusterConnection,
  name: string,
  { expanded = false }: ExpandedFlags,
): Promise<InstanceSpec> {
  const { clusterApi, namespace, signal } = connection;
  const instance = await getInstance(connection, name);
  const spec = expanded
    ? expandSpec(instance, (await clusterApi.list(profiles, { namespace }, signal)).items)
    : instance.spec;
  if (spec === undefined)
    throw new Error(`a profile of ${name} does not exist; "muster info ${name}" shows which`);
  return withoutRemovedFields(spec);
}

/** The API would refuse these stored fields in another instance. */
function withoutRemovedFields({ rebuild: _rebuild, restore: _restore, ...spec }: InstanceSpec): InstanceSpec {
  return spec;
}

export async function printConfigKey(
  connection: ClusterConnection,
  name: string,
  key: string | undefined,
  flags: ExpandedFlags = {},
): Promise<void> {
  if (key === undefined && isClusterSettingArgument(name)) await printSetting(connection, name, key);
  else if (key === undefined) await printSpec(connection, name, flags);
  else printValue(readConfigKey(await readSpec(connection, name, flags), key));
}

export async function changeConfig(
  name: string,
  settings: readonly string[],
  flags: ConfigFlags,
): Promise<void> {
  if (settings.length === 0 || isClusterSettingArgument(name)) await changeSettings(name, settings, flags);
  else await change(name, readKeyValues(settings), flags);
}

/** Unsets the key, so that the profiles' value applies again. */
export async function unsetConfig(name: string, key: string | undefined, flags: ConfigFlags): Promise<void> {
  if (key === undefined) await unsetSetting(name, key, flags);
  else await change(name, new Map([[key, undefined]]), flags);
}

/** Applies all values in one atomic write. */
async function change(
  name: string,
  values: ReadonlyMap<string, string | undefined>,
  flags: ConfigFlags,
): Promise<void> {
  const spec = configPatchFor(values);
  await withCluster(flags.kubeconfig, async (connection) => {
    const { namespace = connection.namespace } = flags;
    const instance = await openInstanceOrProfile({ ...connection, namespace }, 'instance', name);
    await instance.change(spec);
  });
}
