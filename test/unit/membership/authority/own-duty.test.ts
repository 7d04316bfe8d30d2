import assert from 'node:assert/strict';
import type { RotationStep } from '../../../../src/api/cluster/authority.ts';
import type { CaRotation, UnfinishedRotation } from '../../../../src/membership/authority/rotation-record.ts';
import {
  createCurrentCaHolder,
  caStateInRotation,
} from '../../../../src/membership/authority/current-ca-holder.ts';
import { planRotationStep } from '../../../../src/membership/authority/follow-rotation.ts';
import { createAuthority, type KeyedCertificate } from '../../../../src/membership/pki/certificates.ts';
import { createPrivateKeyPem } from '../../../../src/membership/pki/keys.ts';

const nowMs = Date.UTC(2026, 0, 1);

async function found(keyPem = createPrivateKeyPem()): Promise<KeyedCertificate> {
  return { keyPem, certPem: await createAuthority('c1', keyPem, nowMs) };
}

describe('api/cluster/authority: a member during a CA rotation', () => {
  let former: KeyedCertificate;
  let next: KeyedCertificate;
  let open: (step: RotationStep) => UnfinishedRotation;

  before(async () => {
    [former, next] = [await found(), await found()];
    open = (step) => ({
      step,
      startedAt: '2026-01-01T00:00:00Z',
      endsAt: '2026-02-01T00:00:00Z',

      formerCert: former.certPem,
      newCert: next.certPem,
      keys: { former: former.keyPem, new: next.keyPem },
    });
  });

  function finished(step: RotationStep): CaRotation {
    const { keys: _keys, ...rest } = open(step);
    return { ...rest, finishedAt: '2026-02-02T00:00:00Z' };
  }

  function kindOf(
    stored: CaRotation | undefined,
    begun: UnfinishedRotation | undefined,
    signing: KeyedCertificate,
  ): string {
    const duty = planRotationStep(stored, begun, signing.certPem);
    return duty.kind === 'carry out' ? `${duty.kind} ${duty.exchange.step}` : duty.kind;
  }

  it('is idle without a rotation, and performs the current step of one', () => {
    assert.equal(kindOf(undefined, undefined, former), 'rest');
    assert.equal(kindOf(open('Trusted'), undefined, former), 'carry out Trusted');
    assert.equal(kindOf(open('Ended'), open('Trusted'), former), 'carry out Ended');
  });

  it('rolls back if the cluster was restored from before the rotation', () => {
    assert.equal(kindOf(undefined, open('Signing'), next), 'carry out Canceled');
  });

  it('finishes an interrupted step from its local files', () => {
    assert.equal(kindOf(finished('Ended'), open('Signing'), next), 'carry out Ended');
    assert.equal(kindOf(finished('Canceled'), open('Signing'), next), 'carry out Canceled');
  });

  it('is idle once it has the agreed CA, renewed or not', async () => {
    assert.equal(kindOf(finished('Ended'), undefined, next), 'rest');
    assert.equal(kindOf(finished('Ended'), undefined, await found(next.keyPem)), 'rest');
    assert.equal(kindOf(finished('Canceled'), undefined, former), 'rest');
  });

  it('reports a missed rotation once the new key is no longer stored', () => {
    const duty = planRotationStep(finished('Ended'), undefined, former.certPem);
    assert(duty.kind === 'missed');
    assert.match(duty.problem, /remove this member, and join its host again/);
  });

  const states: readonly (readonly [RotationStep, string, string, string])[] = [
    ['Trusted', 'former', 'former', 'former,new'],
    ['Signing', 'new', 'former', 'new,former'],
    ['Ended', 'new', 'new', 'new'],
    ['Returning', 'former', 'former', 'former,new'],
    ['Canceled', 'former', 'former', 'former'],
  ];
  for (const [step, signs, shows, trusts] of states) {
    it(`at step ${step}, signs with the ${signs} CA, presents the ${shows} CA, and trusts ${trusts}`, () => {
      const nameOf = (pem: string): string => (pem === next.certPem ? 'new' : 'former');
      const held = createCurrentCaHolder(caStateInRotation(open(step)));
      assert.equal(nameOf(held.certPem), signs);
      assert.equal(nameOf(held.shown.certPem), shows);
      assert.equal(held.trusted.map(nameOf).join(), trusts);
      assert.equal(held.keyPem, signs === 'new' ? next.keyPem : former.keyPem);
      assert.equal(held.tokenKeys.length, held.trusted.length);
    });
  }
});
