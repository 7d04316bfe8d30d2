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

const stayOpen = 'Keep this page open until it is done.';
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
      text: `One file with its settings, its disk and its snapshots. The browser holds it until it is whole, so for many gigabytes take “muster export”. ${stayOpen}`,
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
  if (file === undefined || another !== undefined) throw new Error('choose one file');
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
        { name: 'file', label: 'File', type: 'file', hint: 'What this page or “muster export” has written.' },
        { name: 'name', label: 'Name', hint: 'Empty: the one that it had.', isOptional: true },
      ],
      confirm: 'Import',
      run: async (answers) =>
        navigate(linkTo(await (await import('./import-disks.ts')).importExport(toOrder(answers)))),
    }),
};

export const isoMaker: Maker = {
  label: 'Upload an ISO',
  icon: Disc,
  run: () =>
    ask({
      title: 'Upload an ISO image',
      text: `It becomes a volume that virtual machines can boot from. ${stayOpen}`,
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
