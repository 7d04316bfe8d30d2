// generated from crds/session.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A browser that is signed in to the web page. Members write it when somebody signs in, and nobody else can. Deleting it signs the browser out, on every member.
 */
export interface Session {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: SessionSpec;
  status?: SessionStatus | undefined;
}
/**
 * Who has signed in, and how.
 */
export interface SessionSpec {
  /**
   * The name of the user.
   */
  user: string;
  /**
   * The credential that it has come from. It ends with that, and has no other rights.
   */
  by: 'Certificate' | 'Token' | 'SingleSignOn';
  /**
   * The IP address that signed in.
   */
  address?: string | undefined;
  /**
   * What the browser has called itself.
   */
  userAgent?: string | undefined;
  /**
   * When it ends. Use puts that off.
   */
  expiresAt: string;
  /**
   * True for a link of "muster ui --link" that nobody has opened yet.
   */
  isCode?: boolean | undefined;
  /**
   * The credential, encrypted for the members. It is of no use without the cookie.
   */
  seal: string;
}
/**
 * What the members report.
 */
export interface SessionStatus {
  /**
   * The metadata.generation that this was worked out for.
   */
  observedGeneration?: number | undefined;
  /**
   * Ready is True for as long as it is there.
   */
  conditions?: Condition[] | undefined;
}
