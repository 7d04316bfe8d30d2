import { commitWrite } from '../registry/commit-write.ts';
import { metadataOf } from '../registry/metadata-of.ts';
import { prepareCreate } from '../registry/prepare-object.ts';
import { namespacePrefix, storageKey } from '../registry/storage-key.ts';
import type { ControllerContext } from './controller-context.ts';

const name = 'default';

/** Every namespace has a ServiceAccount `default`, as tools written for Kubernetes expect. */
export async function makeDefaultServiceAccounts(context: ControllerContext): Promise<void> {
  const { registry, store, clock, term, signal } = context;
  const kind = registry.find('', 'v1', 'serviceaccounts');
  const namespaceKind = registry.find('', 'v1', 'namespaces');
  if (kind === undefined || namespaceKind === undefined) return;
  for (const entry of store.range(namespacePrefix).entries) {
    const { name: namespace, deletionTimestamp } = metadataOf(namespaceKind.codec.decode(entry));
    const key = storageKey(kind.prefix, { namespace, name });
    if (deletionTimestamp !== undefined || store.get(key) !== undefined) continue;
    const { object } = prepareCreate(
      kind,
      { metadata: { name, namespace } },
      { namespace, name },
      clock.now(),
    );
    const operation = { kind: 'put', key, value: kind.codec.encode(object) } as const;
    // The second precondition fails if the namespace is deleted concurrently.
    const conditions = [
      { key, revision: 0 },
      { key: entry.key, revision: entry.revision },
    ];
    // A conflict means that the account was created concurrently, or that the namespace changed. The next pass handles it.
    await commitWrite(context, { operation, conditions, isDryRun: false, term }, signal);
  }
}
