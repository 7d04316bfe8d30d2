import { musterApiVersion } from '../meta.ts';

/**
 * Answers "who may do this" (`verb` with `resource` and `name`, or with `path`) and "what may they do" (`user`, `group`).
 * Nothing is stored there; asking takes the right to list it.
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
  /** The logins that are in it, where the subject is a group. Those of an identity provider are not known. */
  readonly logins?: readonly string[];
  /** Absent where it holds in the whole cluster. */
  readonly namespace?: string;
  readonly binding: string;
  readonly role: { readonly kind: string; readonly name: string };
  /** Of "what may they do". */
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
