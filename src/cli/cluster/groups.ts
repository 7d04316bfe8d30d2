import { memberSettings } from '../../api/defaults.ts';
import type { ClusterGroup } from '../../api/generated/cluster-group.ts';
import type { Member } from '../../api/generated/member.ts';
import { clusterGroups, members } from '../../api/generated/resources.ts';
import type { ClusterConnection } from '../shared/cluster-connection.ts';
import { createObject } from '../shared/create-object.ts';
import { changeMember } from './shared/member-access.ts';
import { formatObject, formatObjects, type Column } from '../shared/output.ts';
import type { OutputFlags } from '../program/flags.ts';
import { UsageError } from '../../base/usage-error.ts';
import { splitList } from '../../lxd/arguments/split-list.ts';
import { readInputDocument, type InputFlags } from '../shared/forms/read-input.ts';
import { editObject } from '../shared/forms/edit-object.ts';
import { groupForm } from '../../lxd/forms/cluster-forms.ts';
import { deleteObjects, nameUsersOfKind } from '../shared/delete-object.ts';

function groupColumns(all: readonly Member[]): readonly Column<ClusterGroup>[] {
  const namesIn = (group: string): string =>
    all
      .filter(({ spec }) => memberSettings(spec).groups.includes(group))
      .map(({ metadata }) => metadata.name)
      .join(',');
  return [
    { title: 'NAME', cell: ({ metadata }) => metadata.name },
    { title: 'DESCRIPTION', cell: ({ spec }) => spec?.description },
    { title: 'MEMBERS', cell: ({ metadata }) => namesIn(metadata.name) },
  ];
}

export async function listGroups(
  { clusterApi, signal }: ClusterConnection,
  flags: OutputFlags,
): Promise<void> {
  const { items: all } = await clusterApi.list(members, {}, signal);
  const { items } = await clusterApi.list(clusterGroups, {}, signal);
  process.stdout.write(formatObjects(items, groupColumns(all), flags.output));
}

export async function showGroup(
  connection: ClusterConnection,
  name: string,
  flags: OutputFlags,
): Promise<void> {
  const group = await getGroup(connection, name);
  const { items: all } = await connection.clusterApi.list(members, {}, connection.signal);
  process.stdout.write(formatObject(group, groupColumns(all), flags.output));
}

export async function createGroup(
  connection: ClusterConnection,
  name: string,
  { description, input }: InputFlags & { readonly description?: string },
): Promise<void> {
  const {
    spec: given,
    metadata,
    write,
  } = await readInputDocument(connection, clusterGroups, { input, form: groupForm, stored: {} });
  const spec = { ...given, ...(description !== undefined && { description }) };
  await write(() =>
    createObject(connection, clusterGroups, name, { metadata, spec }, `group "${name}" already exists`),
  );
  console.error(`Group ${name} created.`);
}

export async function editGroup(connection: ClusterConnection, name: string): Promise<void> {
  const group = await getGroup(connection, name);
  const { items } = await connection.clusterApi.list(members, {}, connection.signal);
  const groupMembers = items
    .filter(({ spec }) => memberSettings(spec).groups.includes(name))
    .map(({ metadata }) => metadata.name);
  await editObject(connection, clusterGroups, group, { form: groupForm, site: { groupMembers } });
}

export async function deleteGroup(connection: ClusterConnection, name: string): Promise<void> {
  await deleteObjects(connection, clusterGroups, [await getGroup(connection, name)], {
    done: `Group ${name} deleted.`,
    refuse(blocking) {
      const names = nameUsersOfKind(blocking, members.kind);
      return names === undefined
        ? `group "${name}" is used by ${blocking.names}; remove the group from its users first`
        : `group "${name}" still has the members ${names}; remove them first`;
    },
  });
}

export async function assignGroups(
  connection: ClusterConnection,
  member: string,
  list: string,
): Promise<void> {
  const groups = splitList(list);
  for (const group of groups) await getGroup(connection, group);
  await changeGroups(connection, member, () => [...groups]);
}

export async function addToGroup(
  connection: ClusterConnection,
  member: string,
  group: string,
): Promise<void> {
  await getGroup(connection, group);
  await changeGroups(connection, member, (current) => {
    if (!current.includes(group)) return [...current, group];
    throw new UsageError(`member "${member}" is already in group "${group}"`);
  });
}

export async function removeFromGroup(
  connection: ClusterConnection,
  member: string,
  group: string,
): Promise<void> {
  await changeGroups(connection, member, (current) => {
    if (!current.includes(group)) throw new UsageError(`member "${member}" is not in group "${group}"`);
    if (current.length > 1) return current.filter((name) => name !== group);
    throw new UsageError(
      `group "${group}" is the only group of member "${member}", and a member needs at least one; add it to another first`,
    );
  });
}

async function changeGroups(
  { clusterApi, signal }: ClusterConnection,
  member: string,
  edit: (current: readonly string[]) => string[],
): Promise<void> {
  const change = ({ spec }: Member) => ({ groups: edit(memberSettings(spec).groups) });
  await changeMember(clusterApi, member, change, signal);
}

async function getGroup({ clusterApi, signal }: ClusterConnection, name: string): Promise<ClusterGroup> {
  const group = await clusterApi.get(clusterGroups, { name }, signal);
  if (group !== undefined) return group;
  const { items } = await clusterApi.list(clusterGroups, {}, signal);
  const names = items.map(({ metadata }) => metadata.name).join(', ');
  throw new UsageError(`group "${name}" does not exist; the groups are ${names}`);
}
