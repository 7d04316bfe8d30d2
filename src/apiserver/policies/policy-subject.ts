import type { AdmissionOperation } from '../../api/access/admission-policy.ts';
import type { JsonObject } from '../../base/json-object.ts';
import type { User } from '../authn/user.ts';
import type { NamespacedName } from '../registry/storage-key.ts';
import type { ServedKind } from '../schema/served-kind.ts';

/** A write as a policy sees it. */
export interface PolicySubject {
  readonly operation: AdmissionOperation;
  readonly kind: Pick<ServedKind, 'group' | 'kind' | 'namespaced' | 'plural' | 'version'>;
  readonly place: NamespacedName;
  readonly subresource?: string | undefined;
  readonly user: User;
  readonly isDryRun: boolean;
  readonly options?: JsonObject | undefined;
  readonly object: JsonObject | undefined;
  readonly oldObject: JsonObject | undefined;
  /** Absent for a cluster-scoped object. */
  readonly namespaceObject: JsonObject | undefined;
}
