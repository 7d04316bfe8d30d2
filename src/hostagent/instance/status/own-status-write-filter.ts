import type { Instance } from '../../../api/generated/instance.ts';
import { keyOf } from '../../../api/resource.ts';
import { mergeDiff } from '../../../runtime/commit.ts';
import type { InformerChange } from '../../../runtime/informer.ts';

/** Filters out the watch events of this host's own status writes, which need no further reconcile. */
export class OwnStatusWriteFilter {
  readonly #expected = new Map<string, Instance | 'gone'>();

  /** Registers a status write. Call it before the write, because the watch event may arrive before the response. */
  expect(draft: Instance): void {
    this.#expected.set(keyOf(draft), draft);
  }

  /** Registers a deletion. Call it before removing the finalizer, if nothing is left on the host under the instance's name. */
  expectGone(instance: Instance): void {
    this.#expected.set(keyOf(instance), 'gone');
  }

  /** A pass that begins before the watch event arrives works on a stale object, so that event must trigger another pass. */
  forget(key: string): void {
    this.#expected.delete(key);
  }

  readonly isNews = ({ key, after }: InformerChange<Instance>): boolean => {
    const expected = this.#expected.get(key);
    this.forget(key);
    if (expected === 'gone') return after !== undefined;
    if (expected === undefined || after === undefined) return true;
    return mergeDiff(contentOf(expected), contentOf(after)) !== undefined;
  };
}

/** Normalizes by a JSON round trip, which drops undefined fields. */
function contentOf(instance: Instance): unknown {
  return JSON.parse(JSON.stringify({ ...instance, metadata: { ...instance.metadata, resourceVersion: '' } }));
}
