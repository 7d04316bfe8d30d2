import { isWitness } from '../../api/cluster/witness.ts';
import { clusterSettings, type ClusterSettings } from '../../api/defaults.ts';
import type { KubernetesObject } from '../../api/meta.ts';
import { clusterName } from '../../api/names.ts';
import type { CompileExpression } from '../../api/placement/placement-program.ts';
import { isOnline } from '../../reconcilers/member/availability.ts';
import {
  AllocationRegistry,
  claimsOfNetwork,
  claimsOfPort,
  type AllocationClaim,
} from '../../reconcilers/network/claims.ts';
import type { FindPlacement } from '../../reconcilers/placement/place.ts';
import type { Informer } from '../../runtime/informer.ts';
import type { ControllerInformers } from '../informers.ts';
import { createPlacementAccounting, type PlacementAccounting } from './bookkeeping.ts';
import type { DatabaseView } from './database-view.ts';
import { createIndexes, type Indexes } from './indexes.ts';
import { createPlacementFinder } from './place-finder.ts';
import { createReferences, type References } from './references.ts';
import { followObjects } from '../../runtime/follow-objects.ts';

/** The cluster state that all controllers share. */
export interface ClusterView extends Omit<PlacementAccounting, 'close'> {
  readonly informers: ControllerInformers;
  readonly references: References;
  readonly findPlace: FindPlacement;
  readonly indexes: Indexes;
  readonly claims: AllocationRegistry;
  readonly database: DatabaseView;
  readonly settings: () => ClusterSettings;
  /** The members that have to provide pools, networks, zones and images now. Witnesses never do. */
  readonly listOnlineMembers: () => readonly string[];
  /** Whether the caches or the database list this member. */
  readonly hasMember: (name: string) => boolean;
  /** Unsubscribes from the caches. */
  close(): void;
}

export function createClusterView(
  informers: ControllerInformers,
  database: DatabaseView,
  compile: CompileExpression,
): ClusterView {
  const references = createReferences(informers);
  const books = createPlacementAccounting(informers, references);
  const indexes = createIndexes(informers);
  const held = followClaims(informers);
  return {
    informers,
    claims: held.claims,
    indexes,
    database,
    references,
    ...books,
    findPlace: createPlacementFinder({ ...books, informers, references }, compile),
    close() {
      books.close();
      held.close();
      references.close();
      for (const index of Object.values(indexes)) index.close();
    },
    settings: () => clusterSettings(informers.clusters.get(clusterName)),
    hasMember: (name) => informers.members.get(name) !== undefined || database.nodeOf(name) !== undefined,
    listOnlineMembers: () =>
      books.ledger.hosts
        .filter(({ member }) => isOnline(member) && !isWitness(member))
        .map(({ name }) => name),
  };
}

/** Keeps the claims in sync with the caches. A network's key has no slash, so it never collides with a port's. */
function followClaims({ networks, networkPorts }: ControllerInformers) {
  const claims = new AllocationRegistry();
  const follow = <T extends KubernetesObject>(
    informer: Informer<T>,
    claimsOf: (object: T) => readonly AllocationClaim[],
  ) =>
    followObjects(informer, ({ key, after }) => {
      claims.set(key, after === undefined ? [] : claimsOf(after));
    });
  const ends = [follow(networks, claimsOfNetwork), follow(networkPorts, claimsOfPort)];
  return {
    claims,
    close(): void {
      for (const end of ends) end();
    },
  };
}
