import { parseAddress } from '../../../membership/client/address.ts';

export interface EditableMember {
  readonly id: string;
  readonly name: string;
  readonly address: string;
  readonly role: string;
}

const roles = ['voter', 'stand-by', 'spare'];
const fields = ['id', 'name', 'address', 'role'] as const;

export interface Edited {
  readonly kind: 'edited';
  readonly members: readonly EditableMember[];
  readonly areAddressesChanged: boolean;
  readonly areRolesChanged: boolean;
}

export type EditResult =
  { readonly kind: 'refused'; readonly problem: string } | Edited | { readonly kind: 'unchanged' };

/** Judges an edited list of members by the rules of LXD, in its words. */
export function evaluateEdit(before: readonly EditableMember[], edited: unknown): EditResult {
  const members = readMembers(before, edited);
  if (typeof members === 'string') return { kind: 'refused', problem: members };
  const problem = findProblem(before, members);
  if (problem !== undefined) return { kind: 'refused', problem };
  const isChanged = (field: 'address' | 'role'): boolean =>
    members.some((member, index) => member[field] !== before[index]?.[field]);
  const [areAddressesChanged, areRolesChanged] = [isChanged('address'), isChanged('role')];
  if (!areRolesChanged && !areAddressesChanged) return { kind: 'unchanged' };
  return { kind: 'edited', members, areAddressesChanged, areRolesChanged };
}

/** A role that is not named stays. */
function readMembers(before: readonly EditableMember[], edited: unknown): readonly EditableMember[] | string {
  const list =
    typeof edited === 'object' && edited !== null && 'members' in edited ? edited.members : undefined;
  if (!Array.isArray(list)) return 'expected a list "members"';
  const members: EditableMember[] = [];
  for (const [index, entry] of (list as readonly unknown[]).entries()) {
    if (typeof entry !== 'object' || entry === null) return `members[${index}] is not a member entry`;
    const given: Readonly<Record<string, unknown>> = { role: before[index]?.role ?? 'spare', ...entry };
    const unknown = Object.keys(given).find((key) => !fields.some((field) => field === key));
    if (unknown !== undefined) return `members[${index}] has the unknown field "${unknown}"`;
    const missing = fields.find((field) => !isText(given[field]));
    if (missing !== undefined) return `members[${index}].${missing} is missing, or not a string`;
    const text = (field: (typeof fields)[number]): string => String(given[field]);
    members.push({ id: text('id'), name: text('name'), address: text('address'), role: text('role') });
  }
  return members;
}

/** Ids are long numbers: quoted, they would lose nothing in YAML, and a person may take the quotes away. */
function isText(value: unknown): boolean {
  return (
    (typeof value === 'string' && value !== '') || typeof value === 'bigint' || Number.isSafeInteger(value)
  );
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
  // What the rules make of the roles is not for somebody to answer who sets an address right.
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
