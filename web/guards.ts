// Two global rules for everything that is rendered, so that no view has to apply them.
import { options, type ComponentChildren } from 'preact';

import { toVisibleText } from './model/visible-text.ts';

function showAll(children: ComponentChildren): ComponentChildren {
  if (typeof children === 'string') return toVisibleText(children);
  return Array.isArray(children) ? children.map(showAll) : children;
}

/** Sanitizes all rendered text, because any of it may come from a guest or a tenant. */
export function guardTexts(): void {
  const next = options.vnode?.bind(options);
  options.vnode = (vnode) => {
    const { props } = vnode as { props: { children?: ComponentChildren } | string }; // a text is a node as well
    if (typeof props === 'object' && props.children !== undefined) props.children = showAll(props.children);
    next?.(vnode);
  };
}

/** xterm.js and CodeMirror create style elements, which the Content Security Policy blocks without the page's nonce. */
export function allowOwnStyles(): void {
  const nonce = document.querySelector<HTMLElement>('meta[name=style-nonce]')?.nonce ?? '';
  const page: { createElement: (tag: string, settings?: ElementCreationOptions) => HTMLElement } = document;
  const create = page.createElement.bind(document);
  page.createElement = (tag, settings) =>
    Object.assign(create(tag, settings), tag === 'style' ? { nonce } : {});
}
