import assert from 'node:assert/strict';
import path from 'node:path';
import { describeNetwork } from '../../../scripts/lab/spec.ts';
import { backupSchedules, instances } from '../../../src/api/generated/resources.ts';
import { usePrompt } from '../clients/prompt.ts';
import { useTestCluster } from '../cluster.ts';
import { startFaultyBucket, type FaultyBucket } from '../servers/faulty-bucket.ts';
import { applyImage, waitUntilReady } from './instances.ts';

/** Starts two members with an instance each, `one` and `two`, and makes a backup of them in a bucket with the schedule `s3`. */
export function useStreamedBackups(name: string) {
  const cluster = useTestCluster({
    name,
    members: 2,
    prepare: applyImage,
    // Gives each member its own mounts, as if they were separate hosts.
    runtime: () => ({ launcher: ['unshare', '--mount', '--propagation=slave'] }),
  });
  const { muster, inside } = usePrompt(cluster);
  let bucket: FaultyBucket;
  const second = () => cluster().lab.member(2);
  const getSchedule = async (name: string) => (await cluster().get(backupSchedules, name)).status;
  const restore = async (schedule: string, more: object): Promise<string> => {
    const of = { kind: 'Instance', namespace: 'default', name: 'two' };
    const spec = { schedule, backup: (await getSchedule(schedule))?.lastComplete?.id, of, ...more };
    const object = {
      apiVersion: instances.apiVersion,
      kind: 'BackupRestore',
      metadata: { generateName: 'r-' },
      spec,
    };
    const input = JSON.stringify(object);
    return (await cluster().kubectl(['create', '-f', '-', '-o', 'name'], { input })).trim();
  };
  const waitFor = (name: string, condition: string) =>
    cluster().kubectl(['wait', `--for=condition=${condition}`, name, '--timeout=120s']);

  before(async () => {
    const { directory, lab } = cluster();
    bucket = await startFaultyBucket(path.join(directory, 'minio'), `${describeNetwork(lab.spec)}.1`);
    await Promise.all([muster('launch busybox one --target n1'), muster('launch busybox two --target n2')]);
    await inside('two', 'head -c 30000000 /dev/urandom >/large; md5sum /large >/sum');
    await muster(`backup create s3 ${bucket.place} --member n1 --encryption none`, '', bucket.variables);
    await muster('backup run s3');
  });
  after(() => bucket[Symbol.asyncDispose]());

  async function checkOverwrite(): Promise<void> {
    await inside('two', 'echo newer >/mark');
    await muster('backup run s3');
    await muster(`backup verify ${bucket.place}`, '', bucket.variables);
    await inside('two', 'rm /large /mark');
    await waitFor(await restore('s3', { overwrite: true }), 'Complete');
    await waitUntilReady(cluster(), ['two']);
    assert.equal(await inside('two', 'md5sum -c /sum; cat /mark'), '/large: OK\nnewer');
  }

  return { cluster, bucket: () => bucket, second, getSchedule, restore, waitFor, checkOverwrite };
}
