import { FairQueue } from '../../base/fair-queue.ts';
import { runInLanes } from '../../runtime/run-in-lanes.ts';
import type { BackupHeader, BackupIndex, BackupSubject } from '../backup-index.ts';
import { assignRepositories } from './assign-repositories.ts';
import { nameRepository, type ChosenRepositories } from './choose-repositories.ts';
import {
  repositoriesAtOnce,
  Repository,
  type RepositoryLocation,
  type ResticOperationOptions,
} from './repository.ts';

export interface RepositoriesOrder {
  readonly place: RepositoryLocation;
  readonly label: BackupHeader;
  readonly chosen: ChosenRepositories;
  readonly signal: AbortSignal;
  /** Gives the work a deadline. */
  readonly inTime: (act: (work: ResticOperationOptions) => Promise<void>) => Promise<void>;
}

/** The repositories that one run writes to. */
export class BackupRepositories {
  readonly #order: RepositoriesOrder;
  readonly #creations = new Map<string, Promise<void>>();
  readonly #creators = new FairQueue({ workers: repositoriesAtOnce });
  #names: readonly string[];
  #assigned: ReadonlyMap<string, string> = new Map();

  constructor(order: RepositoriesOrder) {
    this.#order = order;
    this.#names = [order.chosen.main, ...order.chosen.more];
  }

  /** The backup's label, which names all of them. */
  get label(): BackupHeader {
    const { chosen, label } = this.#order;
    const [repository, ...more] = this.#names;
    const moreRepositories = more.length === 0 ? undefined : more;
    return { ...label, repository, moreRepositories, checkedPart: chosen.checkedPart };
  }

  assign(subjects: readonly BackupSubject[], last: BackupIndex | undefined, maxDisks: number): void {
    const { place, label } = this.#order;
    const uids = subjects.filter(({ kind }) => kind !== 'Image').map(({ uid }) => uid);
    const nameNew = (): string => nameRepository(place, label);
    const { names, repositories } = assignRepositories(uids, { names: this.#names, last, maxDisks, nameNew });
    this.#names = names;
    this.#assigned = repositories;
  }

  /**
   * Begins to create the new ones, which takes restic seconds. The stored label must name them first, because nothing removes
   * a repository that no label names.
   */
  create(): void {
    const { chosen, inTime, place, signal } = this.#order;
    for (const name of this.#names) {
      if (chosen.existing.has(name) || this.#creations.has(name)) continue;
      const creation = this.#creators.take('', signal).then(async (worker) => {
        using _ = worker;
        await inTime((work) => new Repository(place, name).create(work));
      });
      // `open` reports the failure.
      creation.catch(() => undefined);
      this.#creations.set(name, creation);
    }
  }

  nameOf(subject: Pick<BackupSubject, 'uid'> | undefined): string {
    return this.#assigned.get(subject?.uid ?? '') ?? this.#order.chosen.main;
  }

  /** Resolves once the subject's repository exists. Without a subject, that is the one of the store. */
  async open(subject?: BackupSubject): Promise<Repository> {
    const name = this.nameOf(subject);
    const cause = this.#order.chosen.unchecked.get(name);
    if (cause !== undefined) throw new Error(`${name} cannot be checked`, { cause });
    await this.#creations.get(name);
    return new Repository(this.#order.place, name);
  }

  async waitUntilCreated(): Promise<void> {
    await Promise.allSettled(this.#creations.values());
  }

  async requireSnapshots({ store, items }: BackupIndex, work: ResticOperationOptions): Promise<void> {
    const saved = [store, ...items].flatMap(({ restic }) => restic ?? []);
    for (const [name, own] of Map.groupBy(saved, ({ repository }) => repository)) {
      const ids = own.map(({ snapshot }) => snapshot);
      await new Repository(this.#order.place, name).requireSnapshots(ids, work);
    }
  }

  /** A new repository has nothing to prune. */
  prune(work: ResticOperationOptions): Promise<void> {
    const { chosen, place } = this.#order;
    const names = this.#names.filter((name) => chosen.existing.has(name) && !chosen.unchecked.has(name));
    const width = Math.min(repositoriesAtOnce, names.length);
    return runInLanes(names, { width }, (name) => new Repository(place, name).prune(work, width));
  }
}
