/**
 * Each command that a message about joins, removals, evacuations, roles or links suggests: by source file, in the order of
 * the file. `test/slow/advice.test.ts` provokes the message in the named case, and runs the command.
 */
export const adviceCases: Readonly<
  Record<string, readonly (readonly [command: string, testCase: string])[]>
> = {
  'api/formats/join-token.ts': [
    ['muster cluster add', 'witness token'],
    ['muster join', 'pre-shared key'],
    ['muster cluster add', 'no join token'],
  ],
  'apiserver/admission/witness.ts': [['muster cluster restore', 'witness role']],
  'apiserver/subresources/eviction.ts': [['muster move', 'eviction']],
  'cli/cloud/remove.ts': [['muster cluster restore', 'blocked removal']],
  'cli/cluster/fenced.ts': [
    ['muster cluster evacuate', 'evacuation'],
    ['muster cluster set cluster', 'lost member'],
    ['muster cluster show', 'lost member'],
  ],
  'cli/cluster/link/create-link.ts': [['muster cluster link create', 'links']],
  'cli/cluster/link/link-access.ts': [['muster cluster link list', 'missing link']],
  'cli/cluster/link/link-spec.ts': [['muster cluster link create', 'links']],
  'cli/cluster/maintenance.ts': [
    ['kubectl uncordon', 'cordon'],
    ['muster cluster restore', 'evacuation'],
  ],
  'cli/cluster/remove-compromised.ts': [
    ['muster auth add', 'not run: it names a source of logins, and suggests nothing'],
    ['muster auth add', 'compromised member'],
    ['muster cluster list', 'compromised member'],
    ['muster auth list', 'compromised member'],
    ['kubectl describe member', 'not run: it follows a timeout of a minute, and only reads'],
  ],
  'cli/cluster/remove.ts': [
    ['musterd reset', 'lost member'],
    ['muster cluster rotate-authority', 'lost member'],
    ['muster cluster fenced', 'lost member'],
    ['muster cloud remove', 'not run: it needs Ceph; the case "blocked removal" runs the command'],
    ['kubectl describe member', 'not run: it follows a timeout of a minute, and only reads'],
  ],
  'cli/doctor/evaluate-witnesses.ts': [
    ['muster cluster add', 'two members'],
    ['muster cluster restore', 'not run: it needs a second witness; the case "evacuation" runs the command'],
  ],
  'daemon/commands/reset.ts': [['muster cluster remove', 'reset']],
  'membership/client/link-token.ts': [['muster cluster link create', 'links']],
  'membership/links/link-proxy.ts': [
    ['muster cluster link list', 'missing link'],
    ['muster cluster link info', 'missing link'],
  ],
  'membership/validity/member-removed-error.ts': [
    ['musterd reset', 'reset'],
    ['muster cluster add', 'reset'],
    ['musterd join', 'reset'],
  ],
  'reconcilers/healing/member-healing.ts': [['muster cluster fenced', 'lost member']],
  'reconcilers/maintenance/review.ts': [
    ['muster cluster balance', 'not run: smoke/placement.test.ts runs it'],
  ],
};
