import { machine } from 'node:os';
import { registrySecret } from '../../api/instance/application.ts';
import { secrets } from '../../api/builtin.ts';
import { clusterSettings } from '../../api/defaults.ts';
import { clusterName } from '../../api/names.ts';
import { decodeSecretText } from '../../api/formats/secret-text.ts';
import type { Cluster } from '../../api/generated/cluster.ts';
import { listKeysWhere, mergeKeys, ownKeys, relatedKeys } from '../../runtime/key-stream.ts';
import { createChangePredicate } from '../../runtime/what-changed.ts';
import { createImageAgent } from '../image/image-agent.ts';
import { createSourceOpener } from '../image/open-source.ts';
import { publishSnapshot } from '../snapshot/publish-snapshot.ts';
import type { ImageTemplateStore } from '../image/template/image-template-store.ts';
import type { AgentInformers } from '../shared/informers.ts';
import type { InstanceDisks } from '../instance/disk/instance-disks.ts';
import type { InstanceRecords } from '../storage/instance-records.ts';
import type { Jobs } from '../shared/jobs.ts';
import type { HostAgentDeps } from '../agents/host-agent-deps.ts';
import { queueOf } from './loop.ts';

export function createImageLoop(
  deps: HostAgentDeps,
  informers: AgentInformers,
  ofInstances: {
    readonly disks: InstanceDisks;
    readonly records: InstanceRecords;
    readonly templates: ImageTemplateStore;
  },
  importJobs: Jobs,
) {
  const { clock, host, uploads } = deps;
  const reconcile = createImageAgent({
    ...deps,
    images: informers.images,
    store: host.imageStore,
    keepTemplates: async (digest) =>
      ofInstances.templates.keep(digest, await ofInstances.records.listImageDigests()),
    jobs: importJobs,
    updateIntervalMs: () =>
      clusterSettings(informers.clusters.get(clusterName)).imagesAutoUpdateHours * 3_600_000,
    takeUpload: uploads.take,
    hasUpload: uploads.has,
    keepUpload: uploads.keep,
    openSource: createSourceOpener({
      web: { clock, listRemotes: () => informers.remotes.list() },
      importDirectory: host.places.imports,
      resolvePath: host.paths?.resolve,
      async publish(namespace, snapshot, compression) {
        const content = await publishSnapshot({ ...informers, ...ofInstances }, namespace, snapshot);
        return host.unifyImage?.(content, compression) ?? content;
      },
      takeUpload: uploads.take,
      openPlaceholder: host.openPlaceholder,
      architecture: machine(),
      registries: host.findInRegistry && {
        find: host.findInRegistry,
        async readCredentials(namespace, signal) {
          const secret = await deps.clusterApi.get(secrets, { namespace, name: registrySecret }, signal);
          return secret && decodeSecretText(secret.data?.['.dockerconfigjson']);
        },
      },
    }),
    wake: (key) => queue.add(key),
  });
  const queue = queueOf(deps, 'images', 2, reconcile);
  uploads.subscribe((key) => queue.add(key));
  const hasOtherInterval = createChangePredicate(
    (cluster: Cluster) => clusterSettings(cluster).imagesAutoUpdateHours,
  );
  const onInterval = relatedKeys(informers.clusters, (change) =>
    hasOtherInterval(change) ? listKeysWhere(informers.images, ({ spec }) => spec.autoUpdate === true) : [],
  );
  return { queue, keys: mergeKeys(ownKeys(informers.images), onInterval) };
}
