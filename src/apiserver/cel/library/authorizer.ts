import { parseFieldSelector } from '../../selectors/field-selector.ts';
import { parseLabelSelector } from '../../selectors/label-selector.ts';
import { describeError } from '../../../base/describe-error.ts';
import { userOfAccount, type User } from '../../authn/user.ts';
import type { Authorizer } from '../../authz/authorizer.ts';
import { CelEvaluationError } from '../cel-error.ts';
import { CelOpaque } from '../cel-value.ts';
import { type Overload, overload, overloadWithCost } from '../overload.ts';

interface Question {
  readonly authorizer: Pick<Authorizer, 'decide'>;
  readonly user: User;
  readonly path?: string;
  readonly group?: string;
  readonly resource?: string;
  readonly subresource?: string;
  readonly namespace?: string;
  readonly name?: string;
  /** Set by a selector that does not parse. RBAC ignores those that do. */
  readonly error?: string;
}

type Stage = 'Authorizer' | 'GroupCheck' | 'PathCheck' | 'ResourceCheck';

/** A question about a permission, which an expression builds call by call. */
export class AuthorizationCheck extends CelOpaque {
  readonly typeName: Stage;
  readonly question: Question;

  constructor(stage: Stage, question: Question) {
    super();
    this.typeName = stage;
    this.question = question;
  }

  equals(other: CelOpaque): boolean {
    return other === this;
  }

  with(stage: Stage, more: Partial<Question>): AuthorizationCheck {
    return new AuthorizationCheck(stage, { ...this.question, ...more });
  }
}

class AuthorizationDecision extends CelOpaque {
  readonly typeName = 'Decision';
  readonly answer: { readonly isAllowed: boolean; readonly reason: string; readonly error?: string };

  constructor(answer: AuthorizationDecision['answer']) {
    super();
    this.answer = answer;
  }

  equals(other: CelOpaque): boolean {
    return other === this;
  }
}

// As in Kubernetes, which thereby allows two checks in an expression.
const checkCost = { cost: () => 350_000 };

export const authorizerOverloads: readonly Overload[] = [
  overload('Authorizer.path(string): PathCheck', (check: AuthorizationCheck, path: string) =>
    check.with('PathCheck', { path: requireText(path, 'path') }),
  ),
  overload('Authorizer.group(string): GroupCheck', (check: AuthorizationCheck, group: string) =>
    check.with('GroupCheck', { group }),
  ),
  overload(
    'Authorizer.serviceAccount(string, string): Authorizer',
    (check: AuthorizationCheck, namespace: string, name: string) =>
      check.with('Authorizer', { user: userOfAccount(namespace, name) }),
  ),
  overload('GroupCheck.resource(string): ResourceCheck', (check: AuthorizationCheck, resource: string) =>
    check.with('ResourceCheck', { resource: requireText(resource, 'resource') }),
  ),
  ...['subresource', 'namespace', 'name'].map((part) =>
    overload(`ResourceCheck.${part}(string): ResourceCheck`, (check: AuthorizationCheck, value: string) =>
      check.with('ResourceCheck', { [part]: value }),
    ),
  ),
  overload('ResourceCheck.fieldSelector(string): ResourceCheck', withSelector(parseFieldSelector)),
  overload('ResourceCheck.labelSelector(string): ResourceCheck', withSelector(parseLabelSelector)),
  overloadWithCost(checkCost, 'PathCheck.check(string): Decision', decide),
  overloadWithCost(checkCost, 'ResourceCheck.check(string): Decision', decide),
  overload('Decision.allowed(): bool', ({ answer }: AuthorizationDecision) => answer.isAllowed),
  overload('Decision.reason(): string', ({ answer }: AuthorizationDecision) => answer.reason),
  overload('Decision.errored(): bool', ({ answer }: AuthorizationDecision) => answer.error !== undefined),
  overload('Decision.error(): string', ({ answer }: AuthorizationDecision) => answer.error ?? ''),
];

function withSelector(parse: (text: string) => unknown) {
  return (check: AuthorizationCheck, text: string): AuthorizationCheck => {
    try {
      parse(text);
      return check;
    } catch (error) {
      return check.with('ResourceCheck', { error: describeError(error) });
    }
  };
}

function decide({ question }: AuthorizationCheck, verb: string): AuthorizationDecision {
  const { authorizer, user, path, group = '', resource = '', error } = question;
  if (error !== undefined) return new AuthorizationDecision({ isAllowed: false, reason: '', error });
  if (path !== undefined) return new AuthorizationDecision(authorizer.decide(user, { verb, path }));
  const { subresource = '', namespace = '', name = '' } = question;
  return new AuthorizationDecision(
    authorizer.decide(user, {
      verb,
      group,
      resource,
      ...(subresource !== '' && { subresource }),
      ...(namespace !== '' && { namespace }),
      ...(name !== '' && { name }),
    }),
  );
}

function requireText(text: string, what: string): string {
  if (text.trim() === '') throw new CelEvaluationError(`${what} must not be empty`);
  return text;
}
