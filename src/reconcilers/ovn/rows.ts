import { sha256Hex } from '../../base/sha256-hex.ts';

/** The tables of the northbound database in which Muster has rows. */
export const tables = [
  'ACL',
  'Address_Set',
  'DHCP_Options',
  'DNS',
  'HA_Chassis',
  'HA_Chassis_Group',
  'Load_Balancer',
  'Load_Balancer_Health_Check',
  'Logical_Router',
  'Logical_Router_Policy',
  'Logical_Router_Port',
  'Logical_Router_Static_Route',
  'Logical_Switch',
  'Logical_Switch_Port',
  'NAT',
  'Port_Group',
] as const;

export type Table = (typeof tables)[number];
export type OvsdbAtom = Row | boolean | number | string;
export type OvsdbMap = ReadonlyMap<string, string>;
export type OvsdbValue = OvsdbAtom | OvsdbMap | readonly OvsdbAtom[];

/** A desired row, with the rows that it refers to. Unlisted columns are left unchanged. */
export interface Row {
  readonly table: Table;
  /** Unique within its table and owner. */
  readonly key: string;
  readonly columns: Readonly<Record<string, OvsdbValue>>;
}

export function row(table: Table, key: string, columns: Row['columns']): Row {
  return { table, key, columns };
}

/** Builds an OVSDB map, omitting undefined values. */
export function buildOvsdbMap(entries: Readonly<Record<string, number | string | undefined>>): OvsdbMap {
  return new Map(
    Object.entries(entries).flatMap(([key, value]) =>
      value === undefined ? [] : [[key, `${value}`] as const],
    ),
  );
}

export function omitAbsentValues<T>(...values: readonly (T | false | undefined)[]): readonly T[] {
  return values.filter((value): value is T => value !== undefined && value !== false);
}

export const families = ['ip4', 'ip6'] as const;
export type Family = (typeof families)[number];

export function familyOf(address: string): Family {
  return address.includes(':') ? 'ip6' : 'ip4';
}

/** Returns a match expression for any of the subnets, of either family, or undefined if there are none. */
export function matchAnySubnet(side: 'dst' | 'src', subnets: readonly string[]): string | undefined {
  const parts = [...Map.groupBy(subnets, familyOf)].map(
    ([family, some]) => `${family}.${side} == {${some.join(', ')}}`,
  );
  return parts.length === 0 ? undefined : `(${parts.join(' || ')})`;
}

export function hashOf(...parts: readonly string[]): string {
  return sha256Hex(parts.join('\n'));
}
