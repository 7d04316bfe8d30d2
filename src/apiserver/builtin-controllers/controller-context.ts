import { mastersGroup } from '../../api/names.ts';
import type { Logger } from '../../base/logger.ts';
import type { WriteDeps } from '../admission/admission-rule.ts';
import type { ServiceAccountTokens } from '../authn/service-account-tokens.ts';
import type { User } from '../authn/user.ts';
import type { Sessions } from '../web/sessions.ts';
import type { OwnershipIndex } from './ownership-index.ts';

export interface ControllerDeps extends WriteDeps {
  readonly logger: Logger;
  readonly tokens: ServiceAccountTokens;
  readonly sessions: Sessions;
  /** Returns the PEM of the CAs that clients should trust. The array's identity changes only when they do. */
  readonly authorities: () => readonly string[];
}

/** The context of one reconcile on the leader. */
export interface ControllerContext extends ControllerDeps {
  readonly term: number;
  readonly signal: AbortSignal;
  readonly index: OwnershipIndex;
}

/** The user that admission and logs see for the built-in controllers. */
export const controllerUser: User = { name: 'system:apiserver', groups: [mastersGroup] };
