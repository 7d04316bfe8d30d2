import assert from 'node:assert/strict';
import { runAttack, seed, type Attack } from './attack.ts';
import { createBodyAttack } from './bodies.ts';
import { createTokenAttack } from './credentials.ts';
import { createExpressionAttack } from './expressions.ts';
import { createHttp1Attack } from './http1.ts';
import { createHttp2Attack } from './http2.ts';
import { createJoinAttack } from './joining.ts';
import { createPatchAttack } from './patches.ts';
import { createHelloAttack, createPeerAttack } from './peer-port.ts';
import { createQueryAttack } from './queries.ts';
import { startTarget, type Target } from './target.ts';
import { holdUnfinishedBodies } from './unfinished.ts';

/**
 * What anybody may send to a member, made by structure: valid requests, documents and frames with something odd in
 * them. The member has to go on as if nothing were, whoever sends it.
 */
describe('hostile input', function () {
  this.timeout(300_000);
  const sent = { inputs: 0 };
  let target: Target;

  before(async () => {
    console.log(`    repeat it with MUSTER_TEST_SEED=${seed}`);
    target = await startTarget();
  });
  after(async () => {
    console.log(`    ${sent.inputs} inputs were sent`);
    await target[Symbol.asyncDispose]();
  });

  it('buffers only a bounded amount of request bodies that never end', async () => {
    const grownMegabytes = await holdUnfinishedBodies(target, 150);
    assert(grownMegabytes < 150, `the member has grown by ${grownMegabytes} MB`);
  });

  function stands<Input>(
    what: string,
    createAttack: (target: Target) => Attack<Input> | Promise<Attack<Input>>,
  ): void {
    it(`withstands ${what}`, async () => {
      sent.inputs += await runAttack(target, await createAttack(target));
    });
  }
  stands('raw HTTP/1', createHttp1Attack);
  stands('frames of HTTP/2', createHttp2Attack);
  stands('JSON', createBodyAttack('application/json'));
  stands('YAML', createBodyAttack('application/yaml'));
  stands('protobuf', createBodyAttack('application/vnd.kubernetes.protobuf'));
  stands('patches', createPatchAttack);
  stands('selectors and options of lists', createQueryAttack);
  stands('definitions and their rules', createExpressionAttack);
  stands('tokens that are nearly right', createTokenAttack);
  stands('hosts that want to join', createJoinAttack);
  stands('connections that begin like TLS', createHelloAttack);
  stands('the protocols of members', createPeerAttack);
});
