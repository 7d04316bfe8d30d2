import { Ellipsis, Pencil, Trash2 } from 'lucide';

import type { KubernetesObject } from '../../src/api/meta.ts';
import { manifestAnnotation, seedManifestDigestAnnotation } from '../../src/api/names.ts';
import { formatKey } from '../../src/api/resource.ts';
import { navigate, pathname, openObject } from '../api/address.ts';
import { nameClearly } from '../api/namespace.ts';
import { listUsers } from '../api/relations.ts';
import { findObstacle } from '../api/rights.ts';
import { readGitSource } from '../model/git.ts';
import { toDelete } from '../model/writes.ts';
import { askToWrite, commitAll } from './commit.tsx';
import { referTo, type AnyResource, nameForKubectl } from '../model/kinds.ts';
import { linkTo, linkToList } from '../model/links.ts';
import { count, spellWithin } from '../model/words.ts';
import { Button } from '../widgets/button.tsx';
import { openMenu, type MenuItem } from '../widgets/menu.tsx';
import { Notice } from '../widgets/parts.tsx';
import { report } from '../widgets/toasts.tsx';
import { nameAll } from './change.ts';
import type { Action, Some, View } from './view.ts';

/** Returns the actions for these objects. Each runs only on the objects to which it applies. */
export function listOffers(
  view: View,
  objects: readonly KubernetesObject[],
  isWanted: (action: Action<KubernetesObject>) => boolean = () => true,
): readonly MenuItem[] {
  if (view.isReadOnly === true) return [];
  const all = [
    ...(view.actions ?? []),
    editing(view),
    ...(view.hasOwnRemoval === true ? [] : [deleting(view)]),
  ];
  return all.filter(isWanted).flatMap((action) => {
    if (objects.length > 1 && action.isForMany !== true) return [];
    const concerned = objects.filter((object) => action.applies?.(object) ?? true);
    // A bulk restart must not start stopped instances. If no object qualifies, the first one supplies the reason.
    const able = concerned.filter((object) => action.whyNot?.(object) === undefined);
    const [first, ...rest] = able.length > 0 ? able : concerned;
    if (first === undefined) return [];
    const { label, icon, key, isDanger, right } = action;
    const { name, namespace } = first.metadata;
    const whyNot =
      findObstacle({ resource: view.resource, ...right, name, namespace }) ?? action.whyNot?.(first);
    return [{ label, icon, key, isDanger, whyNot, run: () => action.run([first, ...rest]) }];
  });
}

export function findKeyAction(
  view: View,
  objects: readonly KubernetesObject[],
  key: string,
): (() => unknown) | undefined {
  const offer = listOffers(view, objects, (action) => action.key === key)[0];
  const whyNot = offer?.whyNot;
  return whyNot === undefined ? offer?.run : () => report({ text: whyNot });
}

interface ActionsProps {
  readonly view: View;
  readonly objects: Some<KubernetesObject>;
  /** For a table row: only icons, whose labels name the object. */
  readonly isCompact?: boolean;
  readonly more?: readonly MenuItem[];
}

export function Actions({ view, objects, isCompact = false, more = [] }: ActionsProps) {
  if (view.isReadOnly === true) return null;
  const whose = isCompact ? ` ${nameAll(objects)}` : '';
  const look = isCompact ? 'quiet' : undefined;
  return (
    <>
      {listOffers(view, objects, ({ isProminent }) => isProminent === true).map(
        ({ label, icon, whyNot, run }) => (
          <Button
            key={label}
            label={label + whose}
            icon={icon}
            isIconOnly={isCompact}
            look={look}
            whyNot={whyNot}
            onPress={run}
          />
        ),
      )}
      <Button
        label={`More actions for ${nameAll(objects)}`}
        icon={Ellipsis}
        isIconOnly
        opensMenu
        look={look}
        onPress={(button) => openMenu(button, () => [...more, ...listOffers(view, objects)])}
      />
    </>
  );
}

/** Returns `-n NAMESPACE` for a namespaced object. */
export function inNamespace({ metadata: { namespace } }: KubernetesObject): readonly string[] {
  return namespace === undefined ? [] : ['-n', namespace];
}

/** Returns one shell command for all objects, if they are few and in one namespace. */
export function commandFor(objects: Some<KubernetesObject>, ...words: readonly string[]) {
  const [first] = objects;
  // A name must not look like a flag: a Role may be called `--all`.
  const fits = ({ metadata: { name, namespace } }: KubernetesObject): boolean =>
    namespace === first.metadata.namespace && /^\w[\w.:-]*$/.test(name);
  if (objects.length > 10 || !objects.every(fits)) return {};
  return {
    command: () => [...words, ...objects.map(({ metadata }) => metadata.name), ...inNamespace(first)],
  };
}

function editing({ resource }: View): Action<KubernetesObject> {
  return {
    label: 'Edit',
    icon: Pencil,
    key: 'e',
    right: { verb: 'patch' },
    run: ([object]) => openObject(resource, object, 'yaml'),
  };
}

function deleting({ resource, loses }: View): Action<KubernetesObject> {
  const run = (objects: Some<KubernetesObject>): void => {
    const mustBe = objects.length === 1 ? nameAll(objects) : `delete ${objects.length}`;
    const writes = objects.map((object) => toDelete(resource, object));
    askToWrite({
      writes,
      title: `Delete ${nameAll(objects)}?`,
      text: <Consequences resource={resource} objects={objects} loses={loses} />,
      mustBe: loses && mustBe,
      confirm: 'Delete',
      isDanger: true,
      ...commandFor(objects, 'kubectl', 'delete', nameForKubectl(resource)),
      async run(intent) {
        await commitAll(writes, intent);
        report({ text: `Deleting ${nameAll(objects)}.` });
        const page = linkTo(referTo(resource, objects[0]));
        if (`${pathname.peek()}/`.startsWith(`${page}/`)) navigate(linkToList(resource));
      },
    });
  };
  return {
    label: 'Delete',
    icon: Trash2,
    key: 'Delete',
    right: { verb: 'delete' },
    isForMany: true,
    isDanger: true,
    run,
  };
}

interface ConsequencesProps {
  readonly resource: AnyResource;
  readonly objects: Some<KubernetesObject>;
  readonly loses: string | undefined;
}

const maxNames = 8;

function Consequences({ resource, objects, loses }: ConsequencesProps) {
  const users =
    objects.length > maxNames ? [] : objects.flatMap((object) => listUsers(referTo(resource, object)));
  // An initial object stays deleted.
  const manifest = objects
    .filter((object) => readGitSource(object) === undefined)
    .map(({ metadata: { annotations = {} } }) =>
      annotations[seedManifestDigestAnnotation] === undefined ? annotations[manifestAnnotation] : undefined,
    )
    .find(Boolean);
  const some = (names: readonly string[]): string =>
    names.slice(0, maxNames).join(', ') + (names.length > maxNames ? ', …' : '');
  return (
    <>
      {objects.length > 1 && <p>{some(objects.map(({ metadata }) => nameClearly(metadata)))}</p>}
      <p>{loses === undefined ? 'This cannot be undone.' : `This deletes ${loses}.`}</p>
      {[...Map.groupBy(users, (one) => one.resource.kind)].map(([kind, own]) => (
        <Notice key={kind} tone="warn">
          Affects {count(own.length, spellWithin(kind))}:{' '}
          {some(
            own.map((one) => (one.namespace === objects[0].metadata.namespace ? one.name : formatKey(one))),
          )}
          .
        </Notice>
      ))}
      {manifest !== undefined && (
        <Notice tone="warn">The deletion is refused as long as it is in the manifest {manifest}.</Notice>
      )}
    </>
  );
}
