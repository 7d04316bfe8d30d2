import fc from 'fast-check';
import { ownFeatureLevels } from '../../src/api/cluster/feature-level.ts';
import { decodeJoinToken } from '../../src/api/formats/join-token.ts';
import { publicKeyPemOf } from '../../src/membership/pki/keys.ts';
import type { Attack } from './attack.ts';
import { damage, damageBytes, type Damage } from './damage.ts';
import { applyChanges, change, printJson, type Change } from './document.ts';
import type { LoginName, Target } from './target.ts';

interface Asking {
  readonly login: LoginName;
  readonly path: keyof typeof forms;
  readonly hasToken: boolean;
  readonly changes: readonly Change[];
  readonly damage?: Damage | undefined;
}

const asking = {
  version: '0.1.0',
  address: '127.0.0.1:1',
  featureLevels: ownFeatureLevels,
  memberConfig: [{ entity: 'storage-pool', name: 'local', key: 'source', value: '/srv/x' }],
};
const forms = {
  '/muster/v1/join': asking,
  '/muster/v1/join/questions': asking,
  '/muster/v1/trust': { name: 'joiner', password: 'a password' },
};

/** Hosts that want to become members, with a good token and without, and such as guess the trust password. */
export function createJoinAttack(target: Target): Attack<Asking> {
  const { joinToken, logins } = target;
  const { serverName: name, secret } = decodeJoinToken(joinToken);
  const publicKey = publicKeyPemOf(logins.joiner.keyPem ?? '');
  return {
    inputs: 600,
    atOnce: 16,
    input: fc.record({
      login: fc.constantFrom<LoginName[]>('joiner', 'joiner', 'nobody', 'member'),
      path: fc.constantFrom(...(Object.keys(forms) as (keyof typeof forms)[])),
      hasToken: fc.boolean(),
      changes: fc.array(change, { maxLength: 2 }),
      damage: fc.option(damage, { freq: 6, nil: undefined }),
    }),
    async send({ login, path, hasToken, changes, damage: harm }) {
      const credentials = { name, publicKey, secret: hasToken ? secret : '0'.repeat(64) };
      const document = path === '/muster/v1/trust' ? forms[path] : { ...credentials, ...forms[path] };
      const bytes = damageBytes(Buffer.from(printJson(applyChanges(document, changes))), harm);
      await target.ask(login, 'POST', path, { type: 'application/json', bytes });
    },
  };
}
