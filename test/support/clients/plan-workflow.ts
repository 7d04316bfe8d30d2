import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import path from 'node:path';

import { load } from 'js-yaml';

import { musterProgram } from '../../../scripts/lab/musterd-program.ts';
import { tryCommand, type CommandResult } from '../../../scripts/lab/run-command.ts';
import { root } from '../../../scripts/root.ts';

interface Workflow {
  readonly jobs: { readonly plan: { readonly steps: readonly { readonly run?: string }[] } };
}

/** Runs the shell steps of `clients/plan-workflow.yaml` as a runner would, in a checkout with these files. */
export async function runPlanWorkflow(
  files: Readonly<Record<string, object>>,
  variables: Readonly<Record<string, string>>,
): Promise<readonly CommandResult[]> {
  const { jobs } = load(await readFile(path.join(root, 'clients/plan-workflow.yaml'), 'utf8')) as Workflow;
  await using undo = new AsyncDisposableStack();
  const temporary = await mkdtemp(path.join(tmpdir(), 'muster-runner-'));
  undo.defer(() => rm(temporary, { recursive: true }));
  const checkout = path.join(temporary, 'checkout');
  await mkdir(checkout);
  for (const [name, object] of Object.entries(files))
    await writeFile(path.join(checkout, name), JSON.stringify(object));
  const env = {
    ...variables,
    PATH: `${path.join(root, 'build/bin')}:${process.env['PATH'] ?? ''}`,
    RUNNER_TEMP: temporary,
    DIRECTORY: checkout,
  };
  const muster = `muster() { ${musterProgram().join(' ')} "$@"; }`;
  const results = [];
  for (const script of jobs.plan.steps.flatMap(({ run }) => run ?? [])) {
    assert.doesNotMatch(
      script,
      /\$\{\{/,
      'an expression would put text from the pull request into the script',
    );
    const result = await tryCommand('bash', ['--norc', '-eo', 'pipefail', '-c', `${muster}\n${script}`], {
      env,
    });
    results.push(result);
  }
  return results;
}
