// generated from crds/session.yaml; do not edit
import type { Condition, ObjectMeta } from '../meta.ts';

/**
 * A browser session of the web page. Only members can create one, when a user signs in. Deleting it signs the browser out on every member.
 */
export interface Session {
  apiVersion: string;
  kind: string;
  metadata: ObjectMeta;
  spec: SessionSpec;
  status?: SessionStatus | undefined;
}
/**
 * Internal. Who signed in, and how.
 */
export interface SessionSpec {
  /**
   * The name of the user.
   */
  user: string;
  /**
   * The credential that the session was created from. The session ends with that credential, and has the same permissions.
   */
  by: 'Certificate' | 'Token' | 'SingleSignOn';
  /**
   * The IP address that signed in.
   */
  address?: string | undefined;
  /**
   * The browser's User-Agent.
   */
  userAgent?: string | undefined;
  /**
   * When the session expires. Using the session extends this.
   */
  expiresAt: string;
  /**
   * True for a link from "muster ui --link" that has not been opened yet.
   */
  isCode?: boolean | undefined;
  /**
   * The credential, encrypted for the members. It is useless without the cookie.
   */
  seal: string;
}
/**
 * What the members report.
 */
export interface SessionStatus {
  /**
   * The metadata.generation that this status describes.
   */
  observedGeneration?: number | undefined;
  /**
   * Ready is True for as long as the session exists.
   */
  conditions?: Condition[] | undefined;
}
