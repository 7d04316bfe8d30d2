import { clusterSettings, type ClusterSettings } from '../../api/defaults.ts';
import { clusterName } from '../../api/names.ts';
import type { CompileExpression } from '../../api/placement/placement-program.ts';
import { isOnline } from '../../reconcilers/member/availability.ts';
import type { Claims } from '../../reconcilers/network/claims.ts';
import type { FindPlace } from '../../reconcilers/placement/place.ts';
import type { ControllerInformers } from '../informers.ts';
import { createBookkeeping, type Bookkeeping } from './bookkeeping.ts';
import type { DatabaseView } from './database-view.ts';
import { followClaims } from './held-claims.ts';
import { createIndexes, type Indexes } from './indexes.ts';
import { createPlaceFinder } from './place-finder.ts';
import { createReferences, type References } from './references.ts';

/** The cluster state that all controllers share. */
export interface World extends Omit<Bookkeeping, 'close'> {
  readonly informers: ControllerInformers;
  readonly references: References;
  readonly findPlace: FindPlace;
  readonly indexes: Indexes;
  readonly claims: Claims;
  readonly database: DatabaseView;
  readonly settings: () => ClusterSettings;
  readonly listOnlineMembers: () => readonly string[];
  /** Whether the caches or the database list this member. */
  readonly hasMember: (name: string) => boolean;
  /** Unsubscribes from the caches. */
  close(): void;
}

export function createWorld(
  informers: ControllerInformers,
  database: DatabaseView,
  compile: CompileExpression,
): World {
  const references = createReferences(informers);
  const books = createBookkeeping(informers, references);
  const indexes = createIndexes(informers);
  const held = followClaims(informers);
  return {
    informers,
    claims: held.claims,
    indexes,
    database,
    references,
    ...books,
    findPlace: createPlaceFinder({ ...books, informers, references }, compile),
    close() {
      books.close();
      held.close();
      references.close();
      for (const index of Object.values(indexes)) index.close();
    },
    settings: () => clusterSettings(informers.clusters.get(clusterName)),
    hasMember: (name) => informers.members.get(name) !== undefined || database.nodeOf(name) !== undefined,
    listOnlineMembers: () =>
      books.ledger.hosts.filter(({ member }) => isOnline(member)).map(({ name }) => name),
  };
}
