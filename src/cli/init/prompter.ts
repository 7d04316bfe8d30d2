/** Prompts the user. Tests supply scripted answers. */
export interface Prompter {
  /** Prompts until `check` accepts the answer. An empty answer selects the default. */
  text(question: string, options?: TextOptions): Promise<string>;
  /** Prompts without echo. */
  secret(question: string): Promise<string>;
  yesNo(question: string, byDefault: boolean): Promise<boolean>;
  /** Prints one line. */
  report(line: string): void;
}

export interface TextOptions {
  /** An empty default allows an empty answer. */
  readonly byDefault?: string;
  /** Returns the problem with an answer and its fix, or undefined if the answer is valid. */
  readonly check?: (answer: string) => string | undefined | Promise<string | undefined>;
}
