import type { Instance } from '../../../api/generated/instance.ts';
import { keyOf } from '../../../api/resource.ts';
import { mergeDiff } from '../../../runtime/commit.ts';
import type { InformerChange } from '../../../runtime/informer.ts';

/** What this host has written of an instance comes back through its watch, and is no reason to look at the host again. */
export class OwnReports {
  readonly #expected = new Map<string, Instance | 'gone'>();

  /** Before it is sent: the watch may be quicker than the answer. */
  expect(draft: Instance): void {
    this.#expected.set(keyOf(draft), draft);
  }

  /** Before the finalizer is taken away, where nothing is left under its name. */
  expectGone(instance: Instance): void {
    this.#expected.set(keyOf(instance), 'gone');
  }

  /** A pass that begins before the report is back works on an old object, and needs another one after it. */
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

/** As it travels: without what is undefined. */
function contentOf(instance: Instance): unknown {
  return JSON.parse(JSON.stringify({ ...instance, metadata: { ...instance.metadata, resourceVersion: '' } }));
}
