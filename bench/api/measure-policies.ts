import { admissionPolicies, admissionPolicyBindings } from '../../src/api/access/admission-policy.ts';
import { resourcePath } from '../../src/api/resource.ts';
import { startBenchCluster } from '../kit/bench-cluster.ts';
import { medianOf } from '../kit/latencies.ts';
import { formatFigure, formatMarkdownTable } from '../kit/markdown-table.ts';
import { takeTurns } from '../kit/take-turns.ts';
import { waitUntilIdle } from '../kit/wait-until-idle.ts';
import { Http2Session } from '../store/http2-session.ts';
import { buildInstance, createNamespaces, prefix, send } from './instance-load.ts';
import { leaderTarget, measureCalls } from './measure-calls.ts';

const policyCount = 20;
const expressions = [
  "object.spec.image in ['none', 'debian', 'alpine']",
  "byteSize(object.spec.resources.memory) <= byteSize('16GiB')",
  "object.metadata.name.matches('^[a-z][a-z0-9-]*$')",
  "object.spec.?devices.orValue({}).all(name, device, device.type != 'pci')",
  "object.metadata.?labels.?role.orValue('') != 'database' || has(object.spec.standby)",
];
const names = Array.from({ length: policyCount }, (_, index) => `rule-${index}`);
const hundred = JSON.stringify(Array.from({ length: 100 }, (_, index) => index));
const endless = ['a', 'b', 'c', 'd'].reduce((inner, name) => `${hundred}.all(${name}, ${inner})`, 'true');

/** Returns the section of the report that compares writes with and without bound policies, on a cluster of its own. */
export async function measurePolicies(
  { rounds, durationMs }: { readonly rounds: number; readonly durationMs: number },
  report: (line: string) => void,
): Promise<string> {
  await using cluster = await startBenchCluster({ name: 'bapi', members: 3, report });
  await using stack = new AsyncDisposableStack();
  const at = await leaderTarget(cluster);
  const session = stack.adopt(new Http2Session(at), (one) => one.close());
  await createNamespaces(at);
  for (const [index, name] of names.entries())
    await createPolicy(session, name, expressions[index % expressions.length] ?? '');

  // Turns of the same kind differ by up to a half, which five of them do not average out.
  const turnCount = 2 * rounds + 1;
  let turn = 0;
  async function runTurn(
    call: 'apply' | 'patch',
    clients: number,
    isBound: boolean,
    turnMs = durationMs,
  ): Promise<number> {
    for (const name of isBound ? names : []) await bind(session, name);
    const plan = { what: call, call, clients, run: `${call}-${clients}`, from: (turn += 1) * 1_000_000 };
    const result = await measureCalls(cluster, plan, { durationMs: turnMs, warmUpMs: 500 });
    if (result.failures > 0) throw new Error(`a call failed: ${result.firstFailure}`);
    for (const name of isBound ? names : [])
      await send(session, ['DELETE', resourcePath(admissionPolicyBindings, { name })], [200]);
    await waitUntilIdle(cluster, report);
    return result.perSecond;
  }

  // V8 takes thousands of calls to optimize the write path.
  await runTurn('apply', 64, true, 8_000);
  const rows: string[][] = [];
  for (const [call, clients] of [
    ['apply', 1],
    ['apply', 64],
    ['patch', 64],
  ] as const) {
    const runs = Array.from({ length: turnCount }, (_, round) => `${call}-${clients}-${round}`);
    const turns = await takeTurns([false, true], runs, (isBound) => runTurn(call, clients, isBound));
    const [without = 0, bound = 0] = turns.map(medianOf);
    const longer = `${((without / bound - 1) * 100).toFixed(0)} %`;
    rows.push([call, String(clients), formatFigure(without), formatFigure(bound), longer]);
    report(`${call}, ${clients} clients: ${longer} longer with policies`);
  }
  return `Each of ${policyCount} policies has one typical expression, and matches every write. Turns with and without their bindings alternate, and the table has the medians of ${turnCount}.
The target is at most 20 % more time per write.

${formatMarkdownTable(['call', 'clients', 'per second', 'with policies', 'more time'], rows)}

An expression of 100 million steps is refused after ${formatFigure(await timeRefusal(session))} ms.`;
}

async function timeRefusal(session: Http2Session): Promise<number> {
  await createPolicy(session, 'endless', endless);
  await bind(session, 'endless');
  const startMs = performance.now();
  await send(session, ['POST', prefix, buildInstance('refused')], [422]);
  return performance.now() - startMs;
}

function createPolicy(session: Http2Session, name: string, expression: string): Promise<void> {
  const rule = { apiGroups: ['muster.dev'], apiVersions: ['*'], operations: ['*'], resources: ['instances'] };
  const spec = { matchConstraints: { resourceRules: [rule] }, validations: [{ expression }] };
  return send(session, ['POST', resourcePath(admissionPolicies, {}), { metadata: { name }, spec }], [201]);
}

function bind(session: Http2Session, name: string): Promise<void> {
  const spec = { policyName: name, validationActions: ['Deny'] };
  return send(
    session,
    ['POST', resourcePath(admissionPolicyBindings, {}), { metadata: { name }, spec }],
    [201],
  );
}
