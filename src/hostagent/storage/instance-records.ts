import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { Instance, InstanceRestore } from '../../api/generated/instance.ts';
import type { StorageVolume } from '../../api/generated/storage-volume.ts';
import type { VolumeLink } from '../../api/storage/volume-links.ts';
import { describeError } from '../../base/describe-error.ts';
import type { Logger } from '../../base/logger.ts';
import { readOnce } from '../../base/read-once.ts';
import { createRecordStore } from '../shared/record-store.ts';
import type { Fit } from './check-fit.ts';
import { ownerOfVolume, volumeName } from '../shared/instance-names.ts';

/** This host's record of an instance: what was created for it, and what is needed to restore its object. */
export interface InstanceRecord {
  readonly uid: string;
  /** The last version seen in the API. */
  readonly object: Instance;
  readonly disk?: DiskRecord;
  /** The API or a user has confirmed the deletion, so its remains may be removed even after the object is gone. */
  readonly isDeleted?: true;
  /** The instance is deleted for the whole cluster. Otherwise its disk in a shared pool is only detached. */
  readonly isDeletedForAll?: boolean;
  /** This is one of two copies of a moving instance. It runs only after the API confirms that it belongs here. */
  readonly move?: 'arriving' | 'leaving' | undefined;
}

export interface DiskRecord {
  readonly pool: string;
  /** During a move between pools: the other pool, whose copy is incomplete or outdated. */
  readonly sparePool?: string | undefined;
  readonly imageDigest?: string | undefined;
  /** False until the disk is complete. Once true, an absent disk is reported as missing and never recreated. */
  readonly isMade: boolean;
  /** The size limit. Absent if there is none. */
  readonly sizeBytes?: number | undefined;
  /** The value of `spec.restore` that was last applied, or that was present when the record was created. */
  readonly restored?: InstanceRestore | undefined;
  /** Like `restored`, for `spec.rebuild`. */
  readonly rebuilt?: string | undefined;
  /** The disk's source, set from the disk's creation until `assignCloudInitId` has run. A renamed disk counts as a copy. */
  readonly newFrom?: 'copy' | 'image' | undefined;
  /** The volumes that the disk was last used with. */
  readonly volumes?: readonly VolumeLink[] | undefined;
  /** See `checkFit`. Absent until the disk has been measured. */
  readonly fit?: Fit | undefined;
  readonly joined?: LiveMigratedDisks | undefined;
}

/** The disks of a VM that arrived by a live move, while the source may still have the shared ones open. */
export interface LiveMigratedDisks {
  /** The move's `status.move.attempt`. A VM's memory from any other attempt does not match the disks. */
  readonly attempt: string;
  readonly atMs: number;
  readonly rootfs: string;
  /** The volumes as they will be once this member owns them. */
  readonly volumes: readonly StorageVolume[];
}

/** `unreadable` is a record that exists but is corrupt. It still proves that something was created. */
export type FoundRecord = InstanceRecord | 'unreadable';

/** Records by instance ID, which is also the volume's name. The ID contains the uid, so instances with the same name differ. */
export interface InstanceRecords {
  get(id: string): Promise<FoundRecord | undefined>;
  /** Returns the IDs of all current and former instances with this name. */
  listOf(hostName: string): Promise<readonly string[]>;
  listHostNames(): Promise<readonly string[]>;
  /** Returns the digests of the images that the local disks were created from. Reads every record. */
  listImageDigests(): Promise<ReadonlySet<string>>;
  /** Skips the write if the record is unchanged. */
  put(record: InstanceRecord, hostName: string): Promise<void>;
  remove(id: string): Promise<void>;
}

export function createInstanceRecords(directory: string, logger: Pick<Logger, 'warn'>): InstanceRecords {
  const store = createRecordStore<InstanceRecord>(join(directory, 'instances'));
  // This process is the only writer, so the directory is listed only once.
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
      // Compared after a JSON round trip, which drops undefined fields.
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

/**
 * Keeps what is needed to recreate the object: its metadata, its spec, and the status fields that cannot be observed again.
 */
export function toRecordedInstance({ apiVersion, kind, metadata, spec, status }: Instance): Instance {
  const {
    managedFields: _managedFields,
    resourceVersion: _resourceVersion,
    generation: _generation,
    deletionTimestamp: _deletionTimestamp,
    deletionGracePeriodSeconds: _grace,
    ...kept
  } = metadata;
  const { member, epoch, type, sharedPool } = status ?? {};
  return { apiVersion, kind, metadata: kept, spec, status: { member, epoch, type, sharedPool } };
}

/** Rebuilds the Instance object from its record. */
export function instanceFromRecord({ object, disk }: InstanceRecord): Instance {
  return { ...object, status: { ...object.status, imageDigest: disk?.imageDigest } };
}
