import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Instance, InstanceRestore } from '../../api/generated/instance.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { readOnce } from '../../base/read-once.ts';
import { createRecordStore } from '../record-store.ts';
import { ownerOfVolume, volumeName } from './names.ts';

/** What this host remembers of an instance: what was made for it, and what it takes to bring its object back. */
export interface InstanceRecord {
  readonly uid: string;
  /** As the API had it last. */
  readonly object: Instance;
  readonly disk?: DiskRecord;
  /** The API or a person has said so. What is left of it here may go, also when the object has gone before. */
  readonly isDeleted?: true;
  /** It has ended for the whole cluster, and not just here. Without this, its disk in a shared pool is only detached. */
  readonly isDeletedForAll?: boolean;
  /** What is here is one of two copies of an instance that moves. It does not run until the API has said that it is the right one. */
  readonly move?: 'arriving' | 'leaving' | undefined;
}

export interface DiskRecord {
  readonly pool: string;
  /** During a move between pools: the other pool, whose copy is incomplete or outdated. */
  readonly sparePool?: string | undefined;
  readonly imageDigest?: string | undefined;
  /** False from before the first step until it is whole. Once true, a disk that is not there is missing, not new. */
  readonly isMade: boolean;
  /** How much it may hold; absent where that is not limited. */
  readonly sizeBytes?: number | undefined;
  /** What its `spec.restore` said when that was last carried out, or when nothing was known of it. */
  readonly restored?: InstanceRestore | undefined;
  /** The same of `spec.rebuild`. */
  readonly rebuilt?: string | undefined;
  /** Set from its creation until `assignCloudInitId` has run. A renamed disk counts as a copy. */
  readonly newFrom?: 'copy' | 'image' | undefined;
}

/** A record that is there and cannot be understood. It still says that something was made. */
export type FoundRecord = InstanceRecord | 'unreadable';

/** By the id of an instance on this host, which is the name of its volume: it holds the uid, so that two of one name differ. */
export interface InstanceRecords {
  get(id: string): Promise<FoundRecord | undefined>;
  /** Ids of all instances of this name that are or were here. */
  listOf(hostName: string): Promise<readonly string[]>;
  listHostNames(): Promise<readonly string[]>;
  /** Of the images that the disks here were made from. It reads every record. */
  listImageDigests(): Promise<ReadonlySet<string>>;
  /** Writes nothing when it says nothing new. */
  put(record: InstanceRecord, hostName: string): Promise<void>;
  remove(id: string): Promise<void>;
}

export function createInstanceRecords(directory: string, logger: Pick<Logger, 'warn'>): InstanceRecords {
  const store = createRecordStore<InstanceRecord>(join(directory, 'instances'));
  // We are their only writer: the directory is listed once.
  const listIds = readOnce(async () => new Set(await store.list()));

  async function get(id: string): Promise<FoundRecord | undefined> {
    if (!(await listIds()).has(id)) return undefined;
    try {
      const record = await store.get(id);
      return record === undefined || isRecord(record) ? record : 'unreadable';
    } catch (error) {
      logger.warn({ id, problem: describeError(error) }, 'the record of an instance cannot be read');
      return 'unreadable';
    }
  }

  return {
    get,
    async listOf(hostName) {
      return [...(await listIds())].filter((id) => ownerOfVolume(id) === hostName);
    },
    async listHostNames() {
      return [...new Set([...(await listIds())].map(ownerOfVolume))];
    },
    async listImageDigests() {
      const digests = new Set<string>();
      for (const id of [...(await listIds())]) {
        const record = await get(id);
        if (typeof record === 'object' && record.disk?.imageDigest !== undefined)
          digests.add(record.disk.imageDigest);
      }
      return digests;
    },
    async put(record, hostName) {
      const id = volumeName(hostName, record.uid);
      // As it is read again: without what is undefined.
      if (isDeepStrictEqual(await get(id), JSON.parse(JSON.stringify(record)))) return;
      await store.put(id, record);
      (await listIds()).add(id);
    },
    async remove(id) {
      await store.remove(id);
      (await listIds()).delete(id);
    },
  };
}

function isRecord(value: unknown): value is InstanceRecord {
  const record = value as Partial<InstanceRecord> | null;
  return typeof record?.uid === 'string' && typeof record.object?.metadata === 'object';
}

/** What it takes to bring an object back: its wish, and the status that no other look can find out. */
export function rememberObject({ apiVersion, kind, metadata, spec, status }: Instance): Instance {
  const {
    managedFields: _managedFields,
    resourceVersion: _resourceVersion,
    generation: _generation,
    deletionTimestamp: _deletionTimestamp,
    deletionGracePeriodSeconds: _grace,
    ...kept
  } = metadata;
  const { member, epoch, type, sharedPool } = status ?? {};
  return { ...{ apiVersion, kind, metadata: kept, spec }, status: { member, epoch, type, sharedPool } };
}

/** The object as it was, for who wants it back. */
export function restoreObject({ object, disk }: InstanceRecord): Instance {
  return { ...object, status: { ...object.status, imageDigest: disk?.imageDigest } };
}
