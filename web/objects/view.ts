import type { IconNode } from 'lucide';
import type { ComponentChildren } from 'preact';

import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import type { Field } from '../model/rows.ts';
import type { Right } from '../model/rules.ts';

export type Some<T> = readonly [T, ...T[]];

export interface Column<T> extends Field<T> {
  readonly title: string;
  /** In rem. Columns without a width share the remaining space. */
  readonly width?: number;
  /** Hidden unless the user selects it. */
  readonly isExtra?: boolean;
  readonly isNumber?: boolean;
  draw?(object: T): ComponentChildren;
}

/** An action on objects. It is offered in a row, on their page, for a selection, by a key, and in the palette. */
export interface Action<T> {
  readonly label: string;
  readonly icon: IconNode;
  readonly key?: string;
  /** The required permission, on the view's kind unless it names another. */
  readonly right: Pick<Right, 'subresource' | 'verb'> & Partial<Pick<Right, 'resource'>>;
  /** Has a button of its own; the others are in the menu. */
  readonly isProminent?: boolean;
  readonly isForMany?: boolean;
  readonly isDanger?: boolean;
  /** The action is not offered if this returns false. */
  applies?(object: T): boolean;
  /** Returns why an offered action cannot run now. */
  whyNot?(object: T): string | undefined;
  run(objects: Some<T>): unknown;
}

export interface ObjectTab<T> {
  readonly path: string;
  /** Without a label, the tab is reached only by an action or a link. */
  readonly label?: string | undefined;
  draw(object: T): ComponentChildren;
}

/** A way to create an object, shown above the list. */
export interface CreateAction {
  readonly label: string;
  readonly icon: IconNode;

  readonly run: () => unknown;
}

/** How the page presents a kind, beyond its schema. With `resource` alone it has a list, a page, a form and YAML. */
export interface View<T extends KubernetesObject = KubernetesObject> {
  readonly resource: Resource<T>;
  /** The list's title. The default is derived from the kind's name. */
  readonly title?: string;
  readonly columns?: readonly Column<T>[];
  readonly sort?: string;
  readonly actions?: readonly Action<T>[];
  /** These replace the creation form. The first is the usual way. */
  readonly makers?: readonly CreateAction[];
  /** These are offered in addition to the creation form. */
  readonly moreMakers?: readonly CreateAction[];
  readonly tabs?: readonly ObjectTab<T>[];
  /** The data that a deletion destroys. If set, the user has to type the name to confirm. */
  readonly loses?: string;
  readonly hasOwnRemoval?: boolean;
  /** Only the cluster writes this kind, whatever a role allows. */
  readonly isReadOnly?: boolean;
  /** The cards of its page, before those that every kind has. */
  drawCards?(object: T): ComponentChildren;
}
