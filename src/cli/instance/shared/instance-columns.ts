import { instanceProfiles, instanceType } from '../../../api/defaults.ts';
import type { Instance } from '../../../api/generated/instance.ts';
import type { Column } from '../../shared/output.ts';
import { UsageError } from '../../../base/usage-error.ts';

/** Keyed by the letters of `lxc list -c`, for the columns that Muster has too. */
const columns: ReadonlyMap<string, Column<Instance>> = new Map([
  ['e', { title: 'NAMESPACE', cell: ({ metadata }) => metadata.namespace }],
  ['n', { title: 'NAME', cell: ({ metadata }) => metadata.name }],
  ['s', { title: 'STATE', cell: ({ status }) => status?.state ?? 'Pending' }],
  ['4', { title: 'IPV4', cell: (instance) => addressesOf(instance, 'inet') }],
  ['6', { title: 'IPV6', cell: (instance) => addressesOf(instance, 'inet6') }],
  ['t', { title: 'TYPE', cell: ({ spec }) => instanceType(spec) }],
  ['L', { title: 'MEMBER', cell: ({ status }) => status?.member }],
  ['f', { title: 'IMAGE', cell: ({ spec }) => spec.image }],
  ['P', { title: 'PROFILES', cell: ({ spec }) => instanceProfiles(spec).join(',') }],
  ['c', { title: 'CREATED AT', cell: ({ metadata }) => metadata.creationTimestamp }],
  ['l', { title: 'STARTED AT', cell: ({ status }) => status?.startedAt }],
  ['p', { title: 'PID', cell: ({ status }) => status?.pid?.toString() }],
  ['d', { title: 'DESCRIPTION', cell: ({ spec }) => spec.description }],
]);

export const columnsHelp = [...columns]
  .map(([letter, { title }]) => `${letter} ${title.toLowerCase()}`)
  .join(', ');

/** Returns the requested columns. The default is those of `lxc list`, plus the namespace if there are several. */
export function instanceColumns(
  letters: string | undefined,
  hasNamespaces: boolean,
): readonly Column<Instance>[] {
  if (letters !== undefined) return Array.from(letters.replaceAll(',', ''), columnOf);
  const usual = Array.from(hasNamespaces ? 'ens46tL' : 'ns46tL', columnOf);
  return [...usual, ...Array.from('fPc', (letter) => ({ ...columnOf(letter), isWide: true }))];
}

function columnOf(letter: string): Column<Instance> {
  const column = columns.get(letter);
  if (column !== undefined) return column;
  throw new UsageError(`unknown column "${letter}"; available: ${columnsHelp}`);
}

function addressesOf({ status }: Instance, family: 'inet' | 'inet6'): string {
  const addresses = (status?.addresses ?? []).filter((address) => address.family === family);
  return addresses.map(({ address, interface: name }) => `${address} (${name})`).join(', ');
}
