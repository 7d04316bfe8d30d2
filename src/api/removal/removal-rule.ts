/** What the deletion of an object means, as `x-muster-removal` declares it in `crds/`. Pruning and plans follow from it. */
export type RemovalRule =
  /** The manifest brings all of it back. */
  | { readonly holds: 'nothing' }
  /** It forbids or protects something. `src/plan/prune/list-limited.ts` says what. */
  | { readonly holds: 'limit' }
  /** It grants access. Its removal is a revocation, so `loss` is reported but never delays it. */
  | { readonly holds: 'access'; readonly loss?: string }
  /**
   * No manifest brings back `loss`, a noun phrase. `data`: disks, whose erasure a plan reports for each disk. `state`:
   * anything else, which a plan reports as an erasure of the object. `request`: it would be carried out again.
   */
  | { readonly holds: 'data' | 'request' | 'state'; readonly loss: string };
