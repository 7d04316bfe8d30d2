import { quoteText } from '../base/sanitize-line.ts';
import type { KubernetesObject } from './meta.ts';

const maxChars = 300;

/**
 * Text that a tenant or a guest has written or can influence. It is no string, so it gets into a message only through
 * `appendTo`, and only into one about an object of its own namespace.
 */
export class TenantText {
  readonly #text: string;
  readonly #namespace: string;

  constructor(text: string, namespace: string) {
    this.#text = text;
    this.#namespace = namespace;
  }

  appendTo(message: string, { metadata }: KubernetesObject): string {
    const isShown = metadata.namespace === this.#namespace && this.#text.trim() !== '';
    return isShown ? `${message}: ${quoteText(this.#text, maxChars)}` : message;
  }
}

/**
 * Returns Muster's own words of a failure that was read from a namespace. What follows a quote, a path or the code of a
 * host error may be a tenant's, as are the output of a command and the names of files.
 */
export function withoutTenantText(failure: string): string {
  return failure.replace(/:? *(?:["`‘]|(?<= )\.?['/<]|(?<=\[\w+\])).*/s, '');
}
