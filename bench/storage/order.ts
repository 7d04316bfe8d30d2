import { pools } from '../systems/system.ts';

/** LXD needs modules for these, which the kernel of this machine may lack. */
export const emulatedDrivers: readonly string[] = ['lvm', 'zfs', 'cephfs', 'ceph'];
export const drivers: readonly string[] = [...pools, ...emulatedDrivers];

/** Both systems have the image under this name. */
export const image = 'filled';

/** Begins a line in which the guest tells the rows of a driver, as JSON. */
export const rowsPrefix = 'rows: ';

export interface Order {
  readonly drivers: readonly string[];
  readonly megabytes: number;
  readonly samples: number;
  /** Print the programs and writes of each operation. That costs time, so the figures are not kept. */
  readonly isProfiled: boolean;
}

export interface GuestOrder extends Order {
  readonly imageFile: string;
  /** Of the guest, and of the Ceph that it reaches. */
  readonly wire: { readonly address: string; readonly monitor: string; readonly key: string } | undefined;
}

export interface Row {
  readonly driver: string;
  readonly what: string;
  readonly oursMs: readonly number[];
  /** Or why LXD cannot do it. */
  readonly theirsMs: readonly number[] | string;
}
