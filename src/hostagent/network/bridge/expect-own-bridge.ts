import { type HostExpectation, expectLink } from '../../drift/expectation.ts';
import { linkAlias } from './bridge-output.ts';

/** Another program's interface of the same name does not count, and is left alone. */
export function expectOwnBridge(name: string): HostExpectation {
  return {
    ...expectLink(name),
    what: `Muster's bridge ${name}`,
    isMet: async (state) => (await state.links()).get(name)?.ifalias?.startsWith(linkAlias('')) === true,
  };
}
