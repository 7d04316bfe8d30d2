/** A field that names another object, as `x-muster-ref` declares it in `crds/`. An absent rule means that nothing happens. */
export interface ReferenceField {
  /** `*` stands for every entry of a list or a map. */
  readonly path: readonly string[];
  /** The kinds that it may name. */
  readonly kinds: readonly string[];
  /** The target's namespace, if that is not the object's own. */
  readonly namespace?: string;
  /** `key`: the value is NAMESPACE/NAME. `withKind`: the field `kind` beside it chooses among the kinds. */
  readonly form?: 'key' | 'withKind';
  /**
   * What a user needs to add the reference. `get`, `patch` and `use` are verbs on the target, and `content` is `get` on its
   * subresource `content`. `restriction`: the namespace's Restriction must allow the target.
   * A spec's reference must declare one of these, or `none` if naming the target gives no access to it, or `conditional` if
   * the right depends on other fields and the kind's own admission rule checks it. Those two are absent here.
   */
  readonly right?: 'content' | 'get' | 'patch' | 'restriction' | 'use';
  /** `follow`: it gets the new name. `warn`: only its owner may change it, so the user is told. */
  readonly rename?: 'follow' | 'warn';
  /**
   * `warn`: deleting the target, or naming a missing one, gives a Warning. `block`: also, commands refuse the deletion, the
   * target's finalizer waits, a plan says so, and a target that is being deleted accepts no new reference.
   */
  readonly deletion?: 'block' | 'warn';
  /**
   * If the target is missing, `require` refuses the restore, `drop` removes the field, and `note` tells the user.
   * `rewrite`: the target is restored too, and the field gets the name that it then has.
   */
  readonly restore?: 'drop' | 'note' | 'require' | 'rewrite';
}
