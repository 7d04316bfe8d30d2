import { Disc, Download, Upload } from 'lucide';

import type { Instance } from '../../../src/api/generated/instance.ts';
import { snapshots, storagePools } from '../../../src/api/generated/resources.ts';
import type { StorageVolume } from '../../../src/api/generated/storage-volume.ts';
import { navigate } from '../../api/address.ts';
import { namespaceForNew } from '../../api/namespace.ts';
import { listNames } from '../../api/objects.ts';
import { linkTo } from '../../model/links.ts';
import type { Action, Maker } from '../../objects/view.ts';
import { ask, type Answers } from '../../widgets/ask.tsx';
import { listSnapshotsOf, whyNotKnown } from '../storage/snapshot-view.tsx';
import type { Order } from './import-disks.ts';

const stayOpen = 'Keep this page open until the transfer finishes.';
// The browser has taken it over long before.
const keptMs = 600_000;

export const exportAction: Action<Instance | StorageVolume> = {
  label: 'Export',
  icon: Download,
  right: { verb: 'get', resource: snapshots, subresource: 'content' },
  whyNot: whyNotKnown,
  run([source]) {
    const known = listSnapshotsOf(source);
    ask({
      title: `Export ${source.metadata.name}`,
      text: `Exports the configuration, disk and snapshots as one file. The browser buffers the whole file, so for large disks use “muster export”. ${stayOpen}`,
      confirm: 'Export',
      async run({ showProgress }) {
        const { buildExport } = await import('./export-file.ts');
        const href = URL.createObjectURL(await buildExport(source, known, showProgress));
        Object.assign(document.createElement('a'), { href, download: `${source.metadata.name}.tar` }).click();
        setTimeout(() => URL.revokeObjectURL(href), keptMs);
      },
    });
  },
};

function toOrder({ files: [file, another], values: { name }, showProgress }: Answers<'name'>): Order {
  if (file === undefined || another !== undefined) throw new Error('select exactly one file');
  return { file, name, namespace: namespaceForNew(), showProgress };
}

export const importMaker: Maker = {
  label: 'Import',
  icon: Upload,
  run: () =>
    ask({
      title: 'Import an instance or a volume',
      text: stayOpen,
      prompts: [
        { name: 'file', label: 'File', type: 'file', hint: 'An archive from Export or “muster export”.' },
        { name: 'name', label: 'Name', hint: 'Leave empty to keep the original name.', isOptional: true },
      ],
      confirm: 'Import',
      run: async (answers) =>
        navigate(linkTo(await (await import('./import-disks.ts')).importExport(toOrder(answers)))),
    }),
};

export const isoMaker: Maker = {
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
      run: async (answers) =>
        navigate(
          linkTo(await (await import('./import-disks.ts')).importIso(toOrder(answers), answers.values.pool)),
        ),
    }),
};
