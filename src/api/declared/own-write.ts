import type { FieldPath } from './field-path.ts';

/**
 * The part of Muster that writes.
 *
 * - `controller`: a controller or a member, unless one of the next three applies.
 * - `rename`: a controller, while it renames a member or an instance.
 * - `operation`, `restore`: a controller, with the permissions of the user who asked for an Operation or a restore.
 * - `transfer`: a Transfer of this or a linked cluster.
 * - `offline`: `musterd cluster`, on the store of a stopped member.
 * - `admission`: the API server, which sets aside a value of the manifest itself.
 * - `command`: `muster`, LXD's API or the web page. Its writes that are not listed are a user's edits.
 */
export type OwnWriter =
  'admission' | 'command' | 'controller' | 'offline' | 'operation' | 'rename' | 'restore' | 'transfer';

/** An entry under `fields` in `src/api/declared/writes.yaml`. */
export interface OwnWrite {
  readonly cause: string;
  /** Completes "it was set by …". */
  readonly by: string;
  readonly writer: OwnWriter;
  /** By kind, or `*` for any: the fields, each with all that is below it. `*` in a path stands for any key. */
  readonly paths: Readonly<Record<string, readonly FieldPath[]>>;
  /** The entry applies, and its value lasts, only while this is true of the object. */
  readonly while?: 'evacuated' | 'ownedBySet' | 'standby';
  /** `applies`: the manifest's value returns with the next apply. By default, Muster's value lasts. */
  readonly repeat?: 'applies';
  /** The command is carried out although a GitRepository or a manifests directory declares the field. */
  readonly overrulesGit?: boolean;
}

/** An entry under `tombstones`. */
export interface TombstoneRule {
  /** Completes "it was …". */
  readonly was: string;
  readonly kinds: readonly string[];
  /** The tombstone outlasts a new object of that name, which the old manifest must not overwrite. */
  readonly isPermanent?: boolean;
}

/** An entry under `defaults`. */
export interface ClearedDefault {
  readonly path: FieldPath;
  readonly value: unknown;
}
