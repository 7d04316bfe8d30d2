/** An error that the operator can fix. The message is one sentence that explains how. */
export class OperatorError extends Error {
  override readonly name = 'OperatorError';
}
