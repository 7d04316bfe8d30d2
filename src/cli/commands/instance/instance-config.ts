import type { Instance, InstanceSpec } from '../../../api/generated/instance.ts';
import { profiles } from '../../../api/generated/resources.ts';
import { formatYaml } from '../../yaml.ts';
import { withCluster, type ClusterConnection } from '../../cluster-connection.ts';
import { findDueRequests } from '../../../api/storage/disk-requests.ts';
import { expandSpec } from '../../instances/expand-spec.ts';
import { getInstance } from '../../instances/instance-access.ts';
import { openConfigured } from '../../instances/configured.ts';
import { configPatchFor, readConfigKey } from '../../instances/instance-config.ts';
import { readKeyValues } from '../../words/key-values.ts';
import type { GlobalFlags } from '../../program/flags.ts';
import { changeSettings, isNoMember, printSetting, unsetSetting } from '../settings.ts';

interface ConfigFlags extends GlobalFlags {
  readonly namespace?: string;
}

/** Everything that the instance itself says; expanded, with what its profiles add. */
export async function showConfig(
  connection: ClusterConnection,
  name: string,
  { expanded = false }: { readonly expanded?: boolean } = {},
): Promise<void> {
  const { clusterApi, namespace, signal } = connection;
  const instance = await getInstance(connection, name);
  const spec = expanded
    ? expandSpec(instance, (await clusterApi.list(profiles, { namespace }, signal)).items)
    : instance.spec;
  if (spec === undefined)
    throw new Error(`a profile of ${name} does not exist; "muster info ${name}" shows which`);
  process.stdout.write(formatYaml(withoutCarriedOut(spec, instance)));
}

/** People put these settings back later, or into another instance, whose disk those wishes would erase. */
function withoutCarriedOut(
  { rebuild: _rebuild, restore: _restore, ...spec }: InstanceSpec,
  instance: Instance,
): InstanceSpec {
  return { ...spec, ...findDueRequests(instance) };
}

export async function printConfig(
  connection: ClusterConnection,
  name: string,
  key: string | undefined,
): Promise<void> {
  if (key === undefined && isNoMember(name)) await printSetting(connection, name, key);
  else if (key === undefined) await showConfig(connection, name);
  else console.log(readConfigKey((await getInstance(connection, name)).spec, key));
}

export async function changeConfig(
  name: string,
  settings: readonly string[],
  flags: ConfigFlags,
): Promise<void> {
  if (settings.length === 0 || isNoMember(name)) await changeSettings(name, settings, flags);
  else await change(name, readKeyValues(settings), flags);
}

/** The setting is as the profiles say again. */
export async function unsetConfig(name: string, key: string | undefined, flags: ConfigFlags): Promise<void> {
  if (key === undefined) await unsetSetting(name, key, flags);
  else await change(name, new Map([[key, undefined]]), flags);
}

/** All or none of them. */
async function change(
  name: string,
  values: ReadonlyMap<string, string | undefined>,
  flags: ConfigFlags,
): Promise<void> {
  const spec = configPatchFor(values);
  await withCluster(flags.kubeconfig, async (connection) => {
    const { namespace = connection.namespace } = flags;
    const instance = await openConfigured({ ...connection, namespace }, 'instance', name);
    await instance.change(spec);
  });
}
