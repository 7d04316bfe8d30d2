import type { ArchiveStream, VolumeImage } from './driver.ts';

/** The object that waits for the content. */
export interface OfferTarget {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
}

export interface OfferedDisk {
  /** Names the content in messages. */
  readonly description: string;
  readonly stream: ArchiveStream;
  /** Those of an image's `metadata.yaml`. */
  readonly properties: Readonly<Record<string, string>>;
}

/** Has the fields of a stored image that a disk is created from. */
export interface OfferedImage extends Pick<OfferedDisk, 'properties'> {
  readonly digest: string;
  readonly file: VolumeImage;
}

/** The disks that restores are streaming to this member. Each stands in for the image that its object waits for. */
export class OfferedDisks {
  /** Requeues the object. */
  onOffer: ((target: OfferTarget) => void) | undefined;
  readonly #disks = new Map<string, OfferedDisk>();

  /** The offer lasts until it is disposed. */
  offer(target: OfferTarget, disk: OfferedDisk): Disposable {
    this.#disks.set(target.uid, disk);
    this.onOffer?.(target);
    return {
      [Symbol.dispose]: () => {
        if (this.#disks.get(target.uid) === disk) this.#disks.delete(target.uid);
      },
    };
  }

  find(uid: string | undefined): OfferedImage | undefined {
    const disk = this.#disks.get(uid ?? '');
    if (disk === undefined) return undefined;
    const { description: path, properties, stream } = disk;
    // The digest would name a cached copy, which a stream never gets.
    return { digest: '', properties, file: { path, compression: 'none', isBare: true, stream } };
  }
}
