import assert from 'node:assert/strict';
import fc, { type Arbitrary } from 'fast-check';
import type { Attack } from './attack.ts';
import { damage, damageBytes, type Damage } from './damage.ts';
import { applyChanges, change, printJson, type Change } from './document.ts';
import { tenantNamespace } from './samples.ts';
import type { Target } from './target.ts';

interface Token {
  readonly algorithm: string;
  readonly headerChanges: readonly Change[];
  readonly claimChanges: readonly Change[];
  readonly signature: 'empty' | 'other' | 'right';
  readonly damage?: Damage | undefined;
  readonly scheme: string;
}

const token: Arbitrary<Token> = fc.record({
  algorithm: fc.constantFrom('HS256', 'none', 'RS256', 'ES256', 'HS512', 'dir'),
  headerChanges: fc.array(change, { maxLength: 1 }),
  claimChanges: fc.array(change, { minLength: 1, maxLength: 2 }),
  signature: fc.constantFrom('right', 'other', 'empty'),
  damage: fc.option(damage, { freq: 4, nil: undefined }),
  scheme: fc.constantFrom('Bearer', 'Bearer', 'bearer', 'Basic', ''),
});

/** Tokens that are nearly those of a ServiceAccount with rights. None of them may open anything. */
export async function createTokenAttack(target: Target): Promise<Attack<Token>> {
  const accounts = `/api/v1/namespaces/${tenantNamespace}/serviceaccounts`;
  const issued = await target.admin.send('POST', `${accounts}/default/token`, {
    spec: { expirationSeconds: 3_600 },
  });
  const good = (issued.body.status as { readonly token: string }).token;
  const [, claims = '', signature = ''] = good.split('.');
  const content: unknown = JSON.parse(Buffer.from(claims, 'base64url').toString());
  const signatures = { right: signature, other: signature.split('').reverse().join(''), empty: '' };
  return {
    inputs: 700,
    atOnce: 16,
    input: token,
    async send({ algorithm, headerChanges, claimChanges, signature: signed, damage: harm, scheme }) {
      const header = printJson(applyChanges({ alg: algorithm, typ: 'JWT', kid: 'x' }, headerChanges));
      const body = printJson(applyChanges(content, claimChanges));
      const parts = [header, body].map((text) => Buffer.from(text.slice(0, 4_000)).toString('base64url'));
      const written = damageBytes(Buffer.from([...parts, signatures[signed]].join('.')), harm);
      const authorization = `${scheme} ${written.toString('latin1').replace(/[^ -~]/gu, '?')}`.trim();
      const code = await target.ask('nobody', 'GET', accounts, undefined, { authorization });
      assert(code === 401 || code === 403 || code === 431, `a wrong token returned ${code}`);
    },
  };
}
