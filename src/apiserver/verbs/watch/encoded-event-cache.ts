import { toUnpooledBuffer } from '../../../base/to-unpooled-buffer.ts';
import type { Change } from '../../../consensus/store/store.ts';

type Lines = Map<string, Buffer>;

const maxChanges = 128; // about one batch of the store
const maxBytes = 1024 * 1024;

/** Caches the encoded events of recent changes, because all watchers of a kind get the same ones. */
export class EncodedEventCache {
  readonly #byChange = new Map<Change, Lines>();
  #bytes = 0;

  /** Returns the change as an event of this type, and encodes it on first use. */
  get(change: Change, type: string, encode: () => Buffer): Buffer {
    const lines = this.#byChange.get(change) ?? new Map<string, Buffer>();
    this.#byChange.set(change, lines);
    const known = lines.get(type);
    if (known !== undefined) return known;
    const line = toUnpooledBuffer(encode());
    lines.set(type, line);
    this.#bytes += line.byteLength;
    this.#forget(change);
    return line;
  }

  #forget(newest: Change): void {
    for (const [change, lines] of this.#byChange) {
      if (this.#byChange.size <= maxChanges && this.#bytes <= maxBytes) return;
      if (change === newest) continue;
      this.#byChange.delete(change);
      for (const line of lines.values()) this.#bytes -= line.byteLength;
    }
  }
}
