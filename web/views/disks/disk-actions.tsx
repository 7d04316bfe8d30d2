import { Disc, Download, Upload } from 'lucide';

import type { ImportStatus } from '../../../src/api/formats/export-index.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances, snapshots, storagePools, storageVolumes } from '../../../src/api/generated/resources.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { resourcePath, type Resource } from '../../../src/api/resource.ts';
import { navigate } from '../../api/address.ts';
import { namespaceForNew } from '../../api/namespace.ts';
import { listNames } from '../../api/objects.ts';
import { upload, withQuery } from '../../api/request.ts';
import { refer } from '../../model/kinds.ts';
import { linkTo, type Query } from '../../model/links.ts';
import type { Action, CreateAction } from '../../objects/view.ts';
import { ask, type Answers } from '../../widgets/ask.tsx';
import { whyRestricted } from '../../api/limits.ts';
import { promptForVolumes, readWithVolumes } from '../storage/volumes-prompt.ts';

type Subjects = Resource<Instance | StorageVolume>;

const stayOpen = 'Keep this page open until the upload finishes.';

export const exportAction: Action<Instance | StorageVolume> = {
  label: 'Export',
  icon: Download,
  right: { verb: 'get', resource: snapshots, subresource: 'content' },
  whyNot: (object) => whyRestricted(object, 'backups'),
  run([source]) {
    const { kind, metadata } = source;
    ask({
      title: `Export ${metadata.name}`,
      text: 'Downloads the configuration, disk and snapshots as one file. The download starts once a snapshot is taken.',
      prompts: promptForVolumes(source),
      confirm: 'Export',
      run({ values: { disks } }) {
        const path =
          kind === instances.kind
            ? resourcePath(instances, metadata)
            : resourcePath(storageVolumes, metadata);
        Object.assign(document.createElement('a'), {
          href: withQuery(`${path}/export`, { volumes: readWithVolumes(disks)?.toString() }),
          download: `${metadata.name}.tar`,
        }).click();
      },
    });
  },
};

async function importFile(
  resource: Subjects,
  { files: [file, another], values: { name }, showProgress }: Answers<'name'>,
  query?: Query,
): Promise<void> {
  if (file === undefined || another !== undefined) throw new Error('select exactly one file');
  const namespace = namespaceForNew();
  const path = `${resourcePath(resource, { namespace, name: name || '-' })}/import`;
  const lines = await upload(withQuery(path, query), file, (share) =>
    showProgress(share < 1 ? `Uploading: ${Math.floor(100 * share)} %` : 'Unpacking…'),
  );
  const status = JSON.parse(lines.trim().split('\n').at(-1) ?? '') as ImportStatus; // the route's format
  if (status.phase === 'Failed') throw new Error(status.message);
  navigate(linkTo(refer(resource, status.name, namespace)));
}

export function createImportAction(resource: Subjects): CreateAction {
  return {
    label: 'Import',
    icon: Upload,
    run: () =>
      ask({
        title: resource === instances ? 'Import an instance' : 'Import a volume',
        text: stayOpen,
        prompts: [
          { name: 'file', label: 'File', type: 'file', hint: 'An archive from Export or “muster export”.' },
          { name: 'name', label: 'Name', hint: 'Leave empty to keep the original name.', isOptional: true },
        ],
        confirm: 'Import',
        run: (answers) => importFile(resource, answers),
      }),
  };
}

export const isoCreateAction: CreateAction = {
  label: 'Upload ISO',
  icon: Disc,
  run: () =>
    ask({
      title: 'Upload an ISO image',
      text: `Creates a volume that VMs can boot from. ${stayOpen}`,
      prompts: [
        { name: 'name', label: 'Name' },
        { name: 'pool', label: 'Pool', suggest: () => listNames(storagePools) },
        { name: 'file', label: 'File', type: 'file' },
      ],
      confirm: 'Upload',
      run: (answers) =>
        importFile(storageVolumes, answers, {
          type: 'iso',
          pool: answers.values.pool,
          sizeBytes: String(answers.files[0]?.size),
        }),
    }),
};
