/** The peer violated SPDY/3.1 or exceeded a limit. Its connection is closed. */
export class SpdyError extends Error {
  override readonly name = 'SpdyError';
}
