import { ignoreReasons } from '../../api/api-error.ts';
import type { InstanceSpec } from '../../api/generated/instance.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import { markOutOfService } from '../../api/instance/out-of-service.ts';
import { matchesSelector, type Labels } from '../../api/label-selector.ts';
import { listWriters, withReadOnlyVolumes } from '../../api/storage/volume-writers.ts';
import { listAll, read, type Client } from '../client.ts';
import type { AdaptedSpec } from './adapt-spec.ts';

/** Returns the labels of an exported instance for its import, which may be beside it. */
export async function chooseImportedLabels(
  client: Client,
  { name, labels = {} }: { readonly name: string; readonly labels?: Labels | undefined },
): Promise<Record<string, string>> {
  const others = await listAll(client, instances, { namespace: client.namespace }).catch(
    ignoreReasons('Forbidden'),
  );
  // The original may have another name by now.
  const isBeside =
    others?.some(({ metadata }) => matchesSelector({ matchLabels: labels }, metadata.labels ?? {})) ===
      true || (await read(client, instances, name)) !== undefined;
  return isBeside ? markOutOfService(labels) : { ...labels };
}

/** An import never writes to the volume of another instance. The API refuses what a user who may not list them would. */
export async function withoutForeignWrites(client: Client, spec: InstanceSpec): Promise<AdaptedSpec> {
  const scope = { namespace: client.namespace };
  const others = (await listAll(client, instances, scope).catch(ignoreReasons('Forbidden'))) ?? [];
  const known = await listAll(client, profiles, scope).catch(ignoreReasons('Forbidden'));
  const getProfile = (name: string) => known?.find(({ metadata }) => metadata.name === name);
  return withReadOnlyVolumes(
    spec,
    getProfile,
    (volume) => listWriters(volume, others, getProfile).length > 0,
  );
}
