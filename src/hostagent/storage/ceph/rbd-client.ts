import type { CephTools } from './ceph-tools.ts';

/** One image on this host. */
export interface Mapping extends CephTools {
  readonly image: string;
  /** A path for the client's own files to begin with. */
  readonly place: string;
}

/** What makes a block device of an image. Each device is a client of its own to Ceph, and is fenced by itself. */
export interface RbdClient {
  /** Its device. Asks nobody who could hang. */
  find(mapping: Mapping): Promise<string | undefined>;
  /** Whether something still answers for a device that was found. */
  isServing(mapping: Mapping): Promise<boolean>;
  open(mapping: Mapping): Promise<string>;
  resize(mapping: Mapping, device: string, sizeBytes: number): Promise<void>;
  /** Also of what is half open. */
  close(mapping: Mapping, device: string | undefined): Promise<void>;
}
