import { CloudDownload, Plus, RefreshCw, Upload } from 'lucide';

import { imageType } from '../../src/api/defaults.ts';
import type { Image } from '../../src/api/generated/image.ts';
import { images, instances } from '../../src/api/generated/resources.ts';
import { formatImageSource } from '../../src/api/image/image-source.ts';
import {
  nameRemoteImage,
  parseRemoteImageRef,
  imageTypeForVmFlag,
} from '../../src/api/image/remote-image-ref.ts';
import { navigate, openObject } from '../api/address.ts';
import { namespaceForNew } from '../api/namespace.ts';
import { suggestRemoteImages } from '../api/remote-images.ts';
import { toPatch } from '../model/writes.ts';
import { commitAll, create } from '../objects/commit.tsx';
import { linkToNew } from '../model/links.ts';
import { formatSize } from '../model/words.ts';
import { nameAll } from '../objects/change.ts';
import { descriptionColumn, stateColumn } from '../objects/columns.tsx';
import type { View } from '../objects/view.ts';
import { ask } from '../widgets/ask.tsx';
import { Ago, Card, Facts } from '../widgets/parts.tsx';
import { report } from '../widgets/toasts.tsx';
import { PartsCard, partsColumn } from './member-parts.tsx';

const typePrompt = {
  name: 'type',
  label: 'Type',
  initial: 'container',
  choices: ['container', 'virtual-machine'],
} as const;

function askToFetch(): void {
  ask({
    title: 'Download image',
    prompts: [
      {
        name: 'image',
        label: 'Image',
        hint: 'Such as images:debian/13, or the URL of an image file.',
        suggest: suggestRemoteImages,
      },
      typePrompt,
    ],
    confirm: 'Download',
    async run({ values: { image, type } }) {
      const word = parseRemoteImageRef(image);
      if (word === undefined)
        throw new Error(`“${image}” has no remote; use REMOTE:ALIAS, such as images:${image}`);
      const vm = type === 'virtual-machine';
      const isAddress = /^https?:\/\//.test(image);
      const name = nameRemoteImage(
        isAddress ? { remote: '', alias: image.split('/').at(-1) ?? '', vm } : { ...word, vm },
      );
      const spec = {
        ...(isAddress ? { source: { url: image } } : { source: word, autoUpdate: true }),
        ...imageTypeForVmFlag({ vm }),
      };
      openObject(images, await create(images, { metadata: { name, namespace: namespaceForNew() }, spec }));
    },
  });
}

function askToUpload(): void {
  ask({
    title: 'Upload an image',
    prompts: [
      { name: 'name', label: 'Name' },
      {
        name: 'files',
        label: 'Files',
        type: 'file',
        hint: 'One unified tarball, or two files: the metadata and the root file system.',
      },
      typePrompt,
    ],
    confirm: 'Upload',
    async run({ values: { name, type }, files, showProgress }) {
      if (files.length > 2) throw new Error('select one or two files');
      // Of two files, the smaller one is the metadata.
      const parts = files.toSorted((a, b) => a.size - b.size);
      const { sendImage } = await import('./send-image.ts');
      const content = {
        blob: new Blob(parts),
        metadataBytes: parts.length === 2 ? parts[0]?.size : undefined,
      };
      const image = await sendImage(
        { name, namespace: namespaceForNew() },
        imageTypeForVmFlag({ vm: type === 'virtual-machine' }),
        content,
        showProgress,
      );
      openObject(images, image);
    },
  });
}

export const imageView: View<Image> = {
  resource: images,
  makers: [
    { label: 'Download image', icon: CloudDownload, run: askToFetch },
    { label: 'Upload', icon: Upload, run: askToUpload },
  ],
  columns: [
    stateColumn,
    { key: 'type', title: 'Type', width: 8.5, text: imageType },
    {
      key: 'size',
      title: 'Size',
      width: 6.5,
      isNumber: true,
      text: ({ status }) => formatSize(status?.sizeBytes),
      number: ({ status }) => status?.sizeBytes,
    },
    partsColumn,
    { ...descriptionColumn, isExtra: true },
  ],
  actions: [
    {
      label: 'Create instance',
      icon: Plus,
      isProminent: true,
      right: { verb: 'create', resource: instances },
      run: ([{ metadata }]) =>
        navigate(linkToNew(instances, { image: metadata.name, ns: metadata.namespace })),
    },
    {
      label: 'Check for update',
      icon: RefreshCw,
      right: { verb: 'patch' },
      isForMany: true,
      applies: ({ spec }) => spec.source.remote !== undefined,
      async run(all) {
        const patch = { spec: { refresh: crypto.randomUUID() } };
        await commitAll(
          all.map((image) => toPatch(images, image, patch)),
          { verb: 'Refresh' },
        );
        report({ text: `Checking ${nameAll(all)} for updates.` });
      },
    },
  ],
  drawCards: (image) => (
    <>
      <PartsCard object={image} />
      <Card title="Image">
        <Facts
          facts={[
            ['Source', formatImageSource(image)],
            ['Type', imageType(image)],
            ['Architecture', image.status?.architecture],
            ['Size', formatSize(image.status?.sizeBytes)],
            ['Digest', image.status?.digest && <code>{image.status.digest}</code>],
            ['Last update check', image.status?.checkedAt && <Ago at={image.status.checkedAt} />],
            ...Object.entries(image.status?.properties ?? {}),
          ]}
        />
      </Card>
    </>
  ),
};
