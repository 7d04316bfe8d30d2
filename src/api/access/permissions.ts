import { musterApiVersion } from '../meta.ts';

/**
 * A virtual resource that answers "who may do this" (`verb` with `resource` and `name`, or with `path`) and "what may this
 * subject do" (`user`, `group`). Querying it requires `list` permission.
 */
export const permissions = {
  apiVersion: musterApiVersion,
  kind: 'Permission',
  plural: 'permissions',
  namespaced: true,
};

/** One subject of one binding. */
export interface Permission {
  readonly subject: Subject;
  /** The Identities in the group, if the subject is a group. Users of an identity provider are not listed. */
  readonly logins?: readonly string[];
  /** Absent for a cluster-wide binding. */
  readonly namespace?: string;
  readonly binding: string;
  readonly role: { readonly kind: string; readonly name: string };
  /** Set in the response to a "what can this user do" query. */
  readonly rules?: readonly Rule[];
}

export interface Subject {
  readonly kind: string;
  readonly name: string;
  readonly namespace?: string | undefined;
}

export interface Rule {
  readonly verbs: readonly string[];
  readonly apiGroups?: readonly string[];
  readonly resources?: readonly string[];
  readonly resourceNames?: readonly string[];
  readonly nonResourceURLs?: readonly string[];
}
