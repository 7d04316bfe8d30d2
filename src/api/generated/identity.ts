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
   * Client certificates that log in as this user although the cluster's CA has not signed them, such as the self-signed one of lxc. Adding one requires permission to impersonate the user and its groups. LXD: lxc config trust.
   *
   * @maxItems 16
   */
  certificates?: IdentityCertificate[] | undefined;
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
  trustToken?: IdentityTrustToken | undefined;
}
/**
 * A trusted certificate. It can belong to only one Identity.
 */
export interface IdentityCertificate {
  /**
   * The certificate, in PEM.
   */
  certificate: string;
  /**
   * The name that lxc config trust list shows.
   */
  name?: string | undefined;
}
/**
 * A pending trust token, with which one client can add its certificate to this Identity. It is removed when it is used. Setting it requires the same permissions as adding a certificate. LXD: lxc config trust add.
 */
export interface IdentityTrustToken {
  /**
   * When the token expires.
   */
  expiresAt: string;
  /**
   * The name that the client's certificate gets.
   */
  name?: string | undefined;
  /**
   * The SHA-256 of the token's secret, in lower-case hex.
   */
  sha256: string;
}
/**
 * What the controllers report. The spec takes effect when it is stored, so there is no Ready condition.
 */
export interface IdentityStatus {
  /**
   * The metadata.generation that this status describes. A lower value than the object's generation means that the status is out of date.
   */
  observedGeneration?: number | undefined;
  /**
   * The conditions that controllers report for this object.
   */
  conditions?: Condition[] | undefined;
}
