import { instanceProfiles } from '../../api/defaults.ts';
import type { Profile, ProfileSpec } from '../../api/generated/profile.ts';
import { instances, profiles } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { printValue } from '../shared/sanitize-console.ts';
import { createObject } from '../shared/create-object.ts';
import { getProfile, openInstanceOrProfile, type InstanceOrProfile } from '../instance/shared/configured.ts';
import { getInstance } from '../instance/shared/instance-access.ts';
import { configPatchFor, readConfigKey, profileRules } from '../../lxd/instance-settings.ts';
import { requireExisting } from '../instance/shared/require-existing.ts';
import { createListCommand } from '../shared/list-command.ts';
import type { Column } from '../shared/output.ts';
import { UsageError } from '../../base/usage-error.ts';
import { readKeyValues } from '../../lxd/arguments/key-values.ts';
import { formatYaml } from '../shared/yaml.ts';
import { readInputDocument, type InputFlags } from '../shared/forms/read-input.ts';
import { patchSpec } from '../../lxd/translate-config.ts';
import { profileForm } from '../../lxd/forms/instance-forms.ts';
import { deleteObjects, nameUsersOfKind } from '../shared/delete-object.ts';

const columns: readonly Column<Profile>[] = [
  { title: 'NAME', cell: ({ metadata }) => metadata.name },
  { title: 'USED BY', cell: ({ status }) => `${status?.usedByCount ?? 0}` },
  { title: 'DESCRIPTION', cell: ({ spec }) => spec.description },
];

export const listProfiles = createListCommand(profiles, columns);

export function showProfile({ spec }: InstanceOrProfile): void {
  process.stdout.write(formatYaml(spec));
}

export async function createProfile(
  connection: ClusterConnection,
  name: string,
  settings: readonly string[],
  { input }: InputFlags,
): Promise<void> {
  const patch = configPatchFor(readKeyValues(settings), profileRules);
  const { spec, metadata, write } = await readInputDocument(connection, profiles, {
    input,
    form: profileForm,
    stored: {},
  });
  await write(() => create(connection, name, patchSpec(spec, patch), metadata));
}

export async function copyProfile(
  connection: ClusterConnection,
  source: string,
  name: string,
): Promise<void> {
  await create(connection, name, (await getProfile(connection, source)).spec);
}

export async function deleteProfile(connection: ClusterConnection, name: string): Promise<void> {
  await deleteObjects(connection, profiles, [await getProfile(connection, name)], {
    refuse: (blocking) =>
      `profile "${name}" is used by ${nameUsersOfKind(blocking, instances.kind) ?? blocking.names}; "muster profile remove" removes it from an instance`,
  });
}

export function printProfileKey({ spec }: InstanceOrProfile, key: string): void {
  printValue(readConfigKey(spec, key));
}

export async function setProfileKeys(
  { change }: InstanceOrProfile,
  settings: readonly string[],
): Promise<void> {
  await change(configPatchFor(readKeyValues(settings), profileRules));
}

export async function unsetProfileKey({ change }: InstanceOrProfile, key: string): Promise<void> {
  await change(configPatchFor(new Map([[key, undefined]]), profileRules));
}

export async function addProfile(
  connection: ClusterConnection,
  name: string,
  profile: string,
): Promise<void> {
  const current = instanceProfiles((await getInstance(connection, name)).spec);
  await assign(connection, name, [...current.filter((other) => other !== profile), profile]);
}

export async function removeProfile(
  connection: ClusterConnection,
  name: string,
  profile: string,
): Promise<void> {
  const current = instanceProfiles((await getInstance(connection, name)).spec);
  if (!current.includes(profile))
    throw new UsageError(
      `${name} does not use profile "${profile}"; it has: ${current.join(', ') || 'none'}`,
    );
  await assign(
    connection,
    name,
    current.filter((other) => other !== profile),
  );
}

export async function assignProfiles(
  connection: ClusterConnection,
  name: string,
  list: string,
): Promise<void> {
  await assign(
    connection,
    name,
    list.split(',').filter((profile) => profile !== ''),
  );
}

async function assign(connection: ClusterConnection, name: string, wanted: readonly string[]): Promise<void> {
  await requireExisting(connection, connection.namespace, [['profile', profiles, wanted]]);
  const instance = await openInstanceOrProfile(connection, 'instance', name);
  await instance.change({ profiles: wanted });
}

async function create(
  connection: ClusterConnection,
  name: string,
  spec: ProfileSpec,
  metadata = {},
): Promise<void> {
  await createObject(connection, profiles, name, { metadata, spec });
  console.error(`Profile ${name} created.`);
}
