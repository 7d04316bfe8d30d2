import { recordDecisions } from '../../../apiserver/declared/record-decisions.ts';
import { reportUnlistedWrites } from '../../../apiserver/declared/report-unlisted-writes.ts';
import { decodeStoredJson } from '../../../apiserver/schema/decode-json.ts';
import { encodeJson } from '../../../apiserver/schema/encode-json.ts';
import { asObject } from '../../../base/json-object.ts';
import type { Logger } from '../../../base/logger.ts';
import type { StoredEntry, WriteOperation } from '../../../consensus/store/store.ts';

interface OfflineStore {
  readonly get: (key: string) => StoredEntry | undefined;
  readonly logger: Logger;
}

/** Adds to each rewritten object the record that the API server would, so that its manifest does not undo the change. */
export function recordOfflineDecisions(
  { get, logger }: OfflineStore,
  writes: readonly WriteOperation[],
): readonly WriteOperation[] {
  return writes.map((write) => {
    const entry = get(write.key);
    if (write.kind !== 'put' || entry === undefined) return write;
    const [stored = {}, object = {}] = [entry, write].map(({ value }) => asObject(decodeStoredJson(value)));
    // No CRDs are loaded here. These writes change no list and no namespace's role, so they need neither.
    const recorded = recordDecisions({ get: () => undefined }, 'offline', {
      stored,
      object,
      type: { kind: 'deduced' },
    });
    reportUnlistedWrites(logger, recorded.unlisted);
    return recorded.object === object ? write : { ...write, value: Buffer.from(encodeJson(recorded.object)) };
  });
}
