import { createServer } from 'node:http';
import { duplexPair, Readable } from 'node:stream';
import type { Snapshot } from '../../../src/api/generated/snapshot.ts';
import type { KubernetesObject } from '../../../src/api/meta.ts';
import { metadataBytesHeader } from '../../../src/api/storage/snapshot-content.ts';
import type { TakeBackupDeps } from '../../../src/backup/take-backup.ts';
import { systemClock } from '../../../src/base/clock.ts';
import type { ClusterApi } from '../../../src/runtime/cluster-api.ts';
import { buildCondition, buildInstance } from '../build-objects.ts';
import { answerWith } from '../controllers/answer-with.ts';

/**
 * A cluster whose members take each snapshot at once, and leave the saving to the schedule's member. `members` has the member
 * of each instance, and `read` gives a disk's content.
 */
export function createFakeFleet(
  members: Readonly<Record<string, string>>,
  read: (name: string) => Promise<string> | string = (name) => `disk of ${name}`,
) {
  const objects: KubernetesObject[] = Object.entries(members).map(([name, member]) =>
    buildInstance(name, { uid: name, status: { imageDigest: 'd', member } }),
  );
  const listSnapshots = () => objects.filter(({ kind }) => kind === 'Snapshot') as Snapshot[];
  const create = (_resource: object, { metadata, ...snapshot }: Snapshot) => {
    const { name } = snapshot.spec.of;
    const ownerReferences = [{ apiVersion: snapshot.apiVersion, kind: 'Instance', name, uid: name }];
    const status = { member: members[name], conditions: [buildCondition('Ready')] };
    objects.push({ ...snapshot, status, metadata: { ...metadata, ownerReferences } } as Snapshot);
  };
  const remove = (_resource: object, { name }: { readonly name: string }) =>
    objects.splice(
      objects.findIndex(({ metadata }) => metadata.name === name),
      1,
    );
  const server = createServer(({ method, url = '' }, response) => {
    if (method === 'PUT') return void response.writeHead(409).end();
    const snapshot = listSnapshots().find(({ metadata }) => url.includes(`/${metadata.name}/`));
    Promise.try(read, snapshot?.spec.of.name ?? '').then(
      (content) => response.writeHead(200, { [metadataBytesHeader]: '0' }).end(content),
      () => response.writeHead(500).end(),
    );
  });
  const connectInside = () => {
    const [near, far] = duplexPair();
    server.emit('connection', far);
    return near;
  };
  const deps: TakeBackupDeps = {
    clusterApi: { ...answerWith(objects), create, delete: remove } as unknown as ClusterApi,
    clock: systemClock,
    findEndpoint: () => ({ server: 'https://member', caPem: '', connectInside }),
    packStore: () => Promise.resolve(Readable.from([Buffer.from('store')])),
    tryStore: () => Promise.resolve(),
  };
  return { deps, listSnapshots };
}
