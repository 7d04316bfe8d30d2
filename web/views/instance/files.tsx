import { useSignal } from '@preact/signals';
import { File, Folder, Trash2, Upload } from 'lucide';
import { useEffect } from 'preact/hooks';

import { isApiError } from '../../../src/api/api-error.ts';
import type { Instance } from '../../../src/api/generated/instance.ts';
import { instances } from '../../../src/api/generated/resources.ts';
import type { FileEntry } from '../../../src/api/instance/file-entry.ts';
import { resourcePath } from '../../../src/api/resource.ts';
import { readQuery } from '../../api/address.ts';
import type { Answer } from '../../api/asked.ts';
import { describeError, request, send, upload, withQuery } from '../../api/request.ts';
import { findObstacle, may } from '../../api/rights.ts';
import { referTo } from '../../model/kinds.ts';
import { linkTo, type Query } from '../../model/links.ts';
import { capitalize, formatSize } from '../../model/words.ts';
import { ask, typeToGoOn } from '../../widgets/ask.tsx';
import { Button } from '../../widgets/button.tsx';
import { Icon } from '../../widgets/icon.tsx';
import { Loading } from '../../widgets/lazy.tsx';
import { Ago, Card, Notice, SmallTable } from '../../widgets/parts.tsx';

/** Returns a directory's entries, or 'file'. A symlink may point to a file of any size, which is not read. */
async function listDirectory(address: string): Promise<readonly FileEntry[] | 'file'> {
  const response = await send(address);
  if (response.headers.get('muster-file-type') === 'directory') {
    const { entries } = (await response.json()) as { entries: FileEntry[] }; // see docs/reference/web-api.md
    const rankOf = ({ type }: FileEntry): number => Number(type !== 'directory');
    // The guest chooses the names. Drop any that lead outside the directory, because a delete would follow them.
    const plain = entries.filter(({ name }) => !/^\.{0,2}$|\//.test(name));
    return plain.sort((a, b) => rankOf(a) - rankOf(b) || a.name.localeCompare(b.name));
  }
  await response.body?.cancel();
  return 'file';
}

/** Returns the mode and owner of a file that is to be replaced, so that a private key does not become world-readable. */
async function readAccess(address: string): Promise<Query> {
  try {
    const { headers, body } = await send(address);
    await body?.cancel();
    const [user, group] = headers.get('muster-file-owner')?.split(':') ?? [];
    return { mode: headers.get('muster-file-mode') ?? undefined, user, group };
  } catch (error) {
    if (isApiError(error, 'NotFound')) return {};
    throw error;
  }
}

export function Files({ instance }: { readonly instance: Instance }) {
  const steps = readQuery('path').split('/').filter(Boolean);
  const pathOf = (...more: string[]): string => `/${[...steps, ...more].join('/')}`;
  const addressOf = (path: string, more = {}): string =>
    withQuery(`${resourcePath(instances, instance.metadata)}/files`, { path, ...more });
  const linkOf = (path: string): string => linkTo(referTo(instances, instance), 'files', { path });
  const rightTo = (verb: string) => ({
    verb,
    resource: instances,
    subresource: 'files',
    ...instance.metadata,
  });
  const answer = useSignal<Answer<readonly FileEntry[] | 'file'> & { path?: string }>({});
  const round = useSignal(0);
  const here = pathOf();
  const mayRead = may(rightTo('get'));
  useEffect(() => {
    let isCurrent = true;
    const show = (found: typeof answer.value): void => {
      if (isCurrent) answer.value = { ...found, path: here };
    };
    if (mayRead === true)
      listDirectory(addressOf(here)).then(
        (value) => show({ value }),
        (error: unknown) => show({ error }),
      );
    return () => void (isCurrent = false);
  }, [here, mayRead, round.value]);
  if (mayRead === false) return <p class="empty">{findObstacle(rightTo('get'))}</p>;
  const { value: entries, error } =
    answer.value.path === here ? answer.value : { value: undefined, error: undefined };
  const reload = (): void => void (round.value += 1);
  const drawEntry = (entry: FileEntry) => {
    const path = pathOf(entry.name);
    const isFile = entry.type === 'file';
    return [
      <a
        class="with-icon"
        href={isFile ? addressOf(path) : linkOf(path)}
        download={isFile ? entry.name : undefined}
      >
        <Icon of={entry.type === 'directory' ? Folder : File} /> {entry.name}
      </a>,
      isFile && formatSize(entry.sizeBytes),
      <code>{`${entry.mode.toString(8)} ${entry.user}:${entry.group}`}</code>,
      <Ago at={entry.modifiedMs} />,
      <Button
        label={`Delete ${entry.name}`}
        icon={Trash2}
        isIconOnly
        whyNot={findObstacle(rightTo('delete'))}
        look="quiet"
        onPress={() => askToDelete(entry, path, addressOf(path, { recursive: 'true' }), reload)}
      />,
    ];
  };
  const findTarget = async (name: string): Promise<string> => {
    const isThere = entries !== 'file' && entries?.some((entry) => entry.name === name) === true;
    return addressOf(pathOf(name), isThere ? await readAccess(addressOf(pathOf(name))) : {});
  };
  const uploading = () => askToUpload(here, findTarget, reload);
  return (
    <Card
      title="Files"
      more={
        <Button label="Upload" icon={Upload} whyNot={findObstacle(rightTo('update'))} onPress={uploading} />
      }
    >
      <p class="crumbs">
        {['root', ...steps].map((step, index) => (
          <a href={linkOf(`/${steps.slice(0, index).join('/')}`)}>
            {index === 0 ? instance.metadata.name : step}
          </a>
        ))}
      </p>
      {error !== undefined ? (
        <Notice tone="bad">{capitalize(describeError(error))}</Notice>
      ) : entries === undefined ? (
        <Loading />
      ) : entries === 'file' ? (
        <a href={addressOf(here)} download={steps.at(-1)}>
          Download {here}
        </a>
      ) : (
        <SmallTable
          heads={['Name', 'Size', 'Mode', 'Modified', 'Delete']}
          rows={entries.map(drawEntry)}
          empty="This directory is empty."
          maxRows={1_000}
        />
      )}
    </Card>
  );
}

function askToDelete({ name, type }: FileEntry, path: string, address: string, onDone: () => void): void {
  const isDirectory = type === 'directory';
  ask({
    title: `Delete ${path}?`,
    text: isDirectory ? 'This permanently deletes the directory and its contents.' : 'This cannot be undone.',
    prompts: isDirectory ? [typeToGoOn(name)] : [],
    confirm: 'Delete',
    isDanger: true,
    run: () => request(address, { method: 'DELETE' }).then(onDone),
  });
}

function askToUpload(
  directory: string,
  findTarget: (name: string) => Promise<string>,
  onDone: () => void,
): void {
  ask({
    title: `Upload to ${directory}`,
    prompts: [
      {
        name: 'files',
        label: 'Files',
        type: 'file',
        hint: 'Existing files are overwritten, and keep their mode and owner.',
      },
    ],
    confirm: 'Upload',
    async run({ files, showProgress }) {
      for (const file of files)
        await upload(await findTarget(file.name), file, (share) =>
          showProgress(`${file.name}: ${Math.floor(100 * share)} %`),
        );
      onDone();
    },
  });
}
