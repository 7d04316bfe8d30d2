import { createHash } from 'node:crypto';
import { isTrue } from '../../api/conditions.ts';
import type { BackupRestoreSpec } from '../../api/generated/backup-restore.ts';
import type { Image } from '../../api/generated/image.ts';
import { images, trashItems } from '../../api/generated/resources.ts';
import type { TrashItem } from '../../api/generated/trash-item.ts';
import { resourcePath } from '../../api/resource.ts';
import { metadataBytesHeader } from '../../api/storage/snapshot-content.ts';
import { waitFor } from '../../export/client.ts';
import { isInstance, type Subject } from '../../export/plan-import.ts';
import { uploadDisk } from '../../export/stage-disk.ts';
import { outlastElection } from '../../runtime/outlast-election.ts';
import { sendContent } from '../../runtime/send-content.ts';
import type { Contents, Item } from './read-contents.ts';
import { remove, type Job } from './restore-job.ts';
import { isOnline, type Facts, type PlannedDisk, type RestorePlan } from './restore-plan.ts';
import type { Source } from './supply-content.ts';
import { canHandOver, checkSnapshots, handOverDisk } from './take-from-trash.ts';

/** Stands for the digest until a plan needs the content, because computing it reads the whole disk. */
const unknownDigest = `sha256:${'0'.repeat(64)}`;

/** A TrashItem as the source of a restore. A new object gets the item's own disk if it can; all others get a copy. */
export class TrashSource implements Source {
  contents: Contents;
  notes: readonly string[] = [];
  readonly #job: Job;
  readonly #item: TrashItem;
  #isHandedOver = false;

  /** Reads the item as the requester, who needs permission for that. */
  static async open(job: Job, wanted: NonNullable<BackupRestoreSpec['trashItem']>): Promise<TrashSource> {
    const { clusterApi, namespace, signal } = job.user;
    const item = await outlastElection(() =>
      clusterApi.get(trashItems, { namespace: wanted.namespace ?? namespace, name: wanted.name }, signal),
    );
    if (item === undefined || item.metadata.deletionTimestamp !== undefined)
      throw new Error(`${wanted.name} is no longer in the trash`);
    return new TrashSource(job, item);
  }

  private constructor(job: Job, item: TrashItem) {
    this.#job = job;
    this.#item = item;
    const subject = JSON.parse(item.spec.manifest) as Subject; // the API validates it when it is created
    const { kind, name } = item.spec.of;
    const type = isInstance(subject) ? subject.spec.type : undefined;
    const own = {
      kind,
      name,
      uid: subject.metadata.uid ?? '',
      digest: unknownDigest,
      sizeBytes: 0,
      ...(type && { type }),
    };
    this.contents = { objects: [subject], items: [own] };
  }

  async prepare(plan: RestorePlan, facts: Facts): Promise<boolean> {
    const { pool, member = facts.pools.find((one) => one.metadata.name === pool)?.status?.keeper } =
      this.#item.spec;
    if (!facts.members.some((one) => one.metadata.name === member && isTrue(one.status, 'Online')))
      throw new Error(`its disk is on member ${member ?? ''}, which is offline`);
    const [planned] = [...plan.volumes, ...plan.instances];
    if (planned?.member !== undefined && !isOnline(facts, planned.member))
      throw new Error(
        `it has to be on member ${planned.member}, which is evacuated or offline; try again when that is back`,
      );
    this.#isHandedOver = planned !== undefined && canHandOver(this.#item, planned, facts);
    if (planned !== undefined && this.#isHandedOver)
      await checkSnapshots(this.#job, this.#item, planned, facts);
    const {
      metadata,
      spec: { snapshots = [] },
    } = this.#item;
    this.notes =
      this.#isHandedOver || snapshots.length === 0
        ? []
        : [`its disk is copied, so its snapshots stay in trash item ${metadata.name}`];
    const [item] = this.contents.items;
    if (item?.digest !== unknownDigest || (this.#isHandedOver && plan.images.length === 0)) return false;
    await this.#job.report('reading its disk');
    const [hash, response] = [createHash('sha256'), await this.#open()];
    let sizeBytes = 0;
    for await (const chunk of response as AsyncIterable<Buffer>) {
      hash.update(chunk);
      sizeBytes += chunk.length;
    }
    const measured = {
      digest: `sha256:${hash.digest('hex')}`,
      sizeBytes,
      metadataBytes: Number(response.headers[metadataBytesHeader]),
    };
    this.contents = { ...this.contents, items: [{ ...item, ...measured }] };
    return true;
  }

  async fill(image: Image, { metadataBytes = 0 }: Item): Promise<void> {
    const { own, user } = this.#job;
    await uploadDisk(user, image, metadataBytes, await this.#open());
    await waitFor(own, images, image, ({ status }) => isTrue(status, 'Ready'));
  }

  async handOver(planned: PlannedDisk): Promise<boolean> {
    if (this.#isHandedOver) await handOverDisk(this.#job, this.#item, planned);
    return this.#isHandedOver;
  }

  async finish({ own }: Job): Promise<void> {
    if (this.#isHandedOver) await remove(own, trashItems, this.#item);
  }

  #open(): ReturnType<typeof sendContent> {
    const { endpoint, signal } = this.#job.own;
    return sendContent(
      endpoint,
      { method: 'GET', path: `${resourcePath(trashItems, this.#item.metadata)}/content` },
      signal,
    );
  }
}
