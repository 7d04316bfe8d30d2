import type { CephTools } from './ceph-tools.ts';

/** One image on this host. */
export interface Mapping extends CephTools {
  readonly image: string;
  /** The path prefix of the client's own files. */
  readonly place: string;
}

/** Maps an image to a block device. Each device is a separate Ceph client, and is fenced separately. */
export interface RbdClient {
  /** Returns the image's device, without any call that could hang. */
  find(mapping: Mapping): Promise<string | undefined>;
  /** Whether the device's client still responds. */
  isServing(mapping: Mapping): Promise<boolean>;
  open(mapping: Mapping): Promise<string>;
  resize(mapping: Mapping, device: string, sizeBytes: number): Promise<void>;
  /** Also cleans up a partly opened mapping. */
  close(mapping: Mapping, device: string | undefined): Promise<void>;
}
