export type TokenKind = '!' | '!=' | '(' | ')' | ',' | '<' | '=' | '==' | '>' | 'end' | 'identifier';

export interface Token {
  readonly kind: TokenKind;
  readonly text: string;
}

/** The operators of two characters come first, so that `a==b` is not `a=` and `=b`. */
const token = /(==|!=|[=!(),<>])|[^=!(),<> \t\r\n]+/gu;

/** Splits a label selector into tokens. The last one is always `end`. */
export function scanLabelSelector(text: string): Token[] {
  const tokens = [...text.matchAll(token)].map(([word, operator = 'identifier']) => ({
    kind: operator as TokenKind, // the pattern lists no other
    text: word,
  }));
  return [...tokens, { kind: 'end', text: '' }];
}
