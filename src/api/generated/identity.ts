// generated from crds/identity.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A user or program that logs in with its own client certificates. The object's name is the user name. Deleting it immediately revokes all its certificates on every member. RBAC defines its permissions.
 */
export interface Identity {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: IdentitySpec;
  status?: IdentityStatus | undefined;
}
/**
 * The desired state of the identity.
 */
export interface IdentitySpec {
  /**
   * A free-form description.
   */
  description?: string | undefined;
  /**
   * The user's groups, to which roles are bound. A change applies from the next request. Listing a group requires permission to impersonate it; system:masters has all permissions.
   *
   * @maxItems 64
   */
  groups?: string[] | undefined;
}
/**
 * Nothing is reported yet.
 */
export interface IdentityStatus {
  /**
   * The conditions that controllers report for this object.
   */
  conditions?: Condition[] | undefined;
}
