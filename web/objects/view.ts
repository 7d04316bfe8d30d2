import type { IconNode } from 'lucide';
import type { ComponentChildren } from 'preact';

import type { KubernetesObject } from '../../src/api/meta.ts';
import type { Resource } from '../../src/api/resource.ts';
import type { Field } from '../model/rows.ts';
import type { Right } from '../model/rules.ts';

export type Some<T> = readonly [T, ...T[]];

export interface Column<T> extends Field<T> {
  readonly title: string;
  /** In rem. Those without share what is left. */
  readonly width?: number;
  /** Shown only to who has chosen it. */
  readonly isExtra?: boolean;
  readonly isNumber?: boolean;
  draw?(object: T): ComponentChildren;
}

/** Something to do to objects: in a row, on their page, to a selection, by a key, and in the palette. */
export interface Action<T> {
  readonly label: string;
  readonly icon: IconNode;
  readonly key?: string;
  /** What it takes; of the view's own kind unless it says another. */
  readonly right: Pick<Right, 'subresource' | 'verb'> & Partial<Pick<Right, 'resource'>>;
  /** Has a button of its own; the others are in the menu. */
  readonly isProminent?: boolean;
  readonly isForMany?: boolean;
  readonly isDanger?: boolean;
  /** Where it makes no sense it is not offered. */
  applies?(object: T): boolean;
  /** Where it is offered and cannot be done now. */
  whyNot?(object: T): string | undefined;
  run(objects: Some<T>): unknown;
}

export interface ObjectTab<T> {
  readonly path: string;
  /** Without one it is reached only by an action or a link. */
  readonly label?: string | undefined;
  draw(object: T): ComponentChildren;
}

/** A way to make something, above the list. */
export interface Maker {
  readonly label: string;
  readonly icon: IconNode;

  readonly run: () => unknown;
}

/** What the page knows of a kind beyond its schema. With `resource` alone it has a list, a page, a form and YAML. */
export interface View<T extends KubernetesObject = KubernetesObject> {
  readonly resource: Resource<T>;
  /** Of the list; made from the kind's name unless said. */
  readonly title?: string;
  readonly columns?: readonly Column<T>[];
  readonly sort?: string;
  readonly actions?: readonly Action<T>[];
  /** In place of the form for a new one. The first is the usual way. */
  readonly makers?: readonly Maker[];
  /** Beside the form. */
  readonly moreMakers?: readonly Maker[];
  readonly tabs?: readonly ObjectTab<T>[];
  /** What its deletion destroys. Then the name has to be typed. */
  readonly loses?: string;
  readonly hasOwnRemoval?: boolean;
  /** Only the cluster writes this kind, whatever a role allows. */
  readonly isReadOnly?: boolean;
  /** The cards of its page, before those that every kind has. */
  drawCards?(object: T): ComponentChildren;
}
