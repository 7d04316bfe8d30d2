import { DocumentError } from '../../../documents/document-error.ts';
import { MapFieldReader } from '../../../documents/fields.ts';
import { parseDocument } from '../../../documents/parse-yaml.ts';
import { findMemberAddressProblem } from '../../../api/cluster/member-address.ts';
import { parseAddress } from '../../../membership/client/address.ts';

export interface EditableMember {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly role: string;
}

const roles = ['voter', 'stand-by', 'spare'];

export interface AcceptedMemberEdit {
  readonly kind: 'edited';
  readonly members: readonly EditableMember[];
  readonly areAddressesChanged: boolean;
  readonly areRolesChanged: boolean;
}

export type EditResult =
  | { readonly kind: 'refused'; readonly problem: string }
  | AcceptedMemberEdit
  | { readonly kind: 'unchanged' };

/** Validates an edited list of members with LXD's rules and messages. */
export function evaluateEdit(before: readonly EditableMember[], text: string, file: string): EditResult {
  let members: readonly EditableMember[];
  try {
    members = readMembers(before, new MapFieldReader(parseDocument(text, file)));
  } catch (error) {
    if (!(error instanceof DocumentError)) throw error;
    return { kind: 'refused', problem: error.message };
  }
  const problem = findProblem(before, members);
  if (problem !== undefined) return { kind: 'refused', problem };
  const isChanged = (field: 'address' | 'role'): boolean =>
    members.some((member, index) => member[field] !== before[index]?.[field]);
  const areAddressesChanged = isChanged('address');
  const areRolesChanged = isChanged('role');
  if (!areRolesChanged && !areAddressesChanged) return { kind: 'unchanged' };
  return { kind: 'edited', members, areAddressesChanged, areRolesChanged };
}

/** A member without a `role` keeps its current one. */
function readMembers(before: readonly EditableMember[], root: MapFieldReader): readonly EditableMember[] {
  const entries = root.list('members');
  root.finish();
  if (!root.has('members')) throw root.problem('members', 'is missing');
  return entries.map((entry, index) => {
    for (const key of ['id', 'name', 'address']) entry.text(key);
    const role = entry.text('role') ?? before[index]?.role ?? 'spare';
    entry.finish();
    return {
      id: entry.requireText('id'),
      name: entry.requireText('name'),
      address: entry.requireText('address'),
      role,
    };
  });
}

function findProblem(
  before: readonly EditableMember[],
  members: readonly EditableMember[],
): string | undefined {
  if (members.length < before.length)
    return 'an edit cannot remove a member: restore its entry, and remove it once the cluster is running';
  if (members.length > before.length)
    return 'an edit cannot add a member: delete its entry, and join its host once the cluster is running';
  for (const [index, member] of members.entries()) {
    const problem = findChangeProblem(before[index], member);
    if (problem !== undefined) return problem;
  }
  const addresses = members.map(({ address }) => address);
  const twice = addresses.find((address, index) => addresses.indexOf(address) !== index);
  if (twice !== undefined) return `two members cannot have the address ${twice}`;
  for (const [index, { name, address }] of members.entries()) {
    if (address === before[index]?.address) continue;
    const problem = findMemberAddressProblem(address, { others: members.toSpliced(index, 1) });
    if (problem !== undefined) return `the address of ${name}: ${problem}`;
  }
  // Validate the voters only if the edit changes a role, so that the existing roles cannot block an address correction.
  const isVoting = members.some(({ role }, index) => role !== before[index]?.role);
  return isVoting ? findVoterProblem(members) : undefined;
}

function findChangeProblem(
  before: EditableMember | undefined,
  { id, name, address, role }: EditableMember,
): string | undefined {
  if (id !== before?.id) return 'member ids and the order of the entries cannot be changed';
  if (name !== before.name)
    return 'a name cannot be edited here: use "muster cluster rename" once the cluster is running';
  if (!roles.includes(role)) return `unknown role "${role}"; use one of ${roles.join(', ')}`;
  if (before.role === 'spare' && role === 'voter')
    return 'a spare has no copy of the database, and cannot become a voter';
  const { problem } = parseAddress(address);
  return problem === undefined ? undefined : `the address of ${name}: ${problem}`;
}

function findVoterProblem(members: readonly EditableMember[]): string | undefined {
  const voterCount = members.filter(({ role }) => role === 'voter').length;
  if (voterCount === 0) return 'at least one member must be a voter';
  if (voterCount < 2 && members.length > 2) return 'with three or more members, at least two must be voters';
  return undefined;
}
