export interface TranslationNotes {
  readonly add: (key: string, text: string) => void;
  /** Returns one line for each text, which starts with all keys that it concerns. */
  readonly list: () => readonly string[];
}

export function createTranslationNotes(): TranslationNotes {
  const keysByText = new Map<string, Set<string>>();
  return {
    add: (key, text) => void keysByText.set(text, (keysByText.get(text) ?? new Set<string>()).add(key)),
    list: () =>
      [...keysByText].flatMap(([text, keys]) =>
        // Unsupported keys have nothing else in common, so only those of the same name share a line.
        [
          ...Map.groupBy(keys, (key) => (text === 'is not supported' ? key.split('.').at(-1) : '')).values(),
        ].map((some) => `${some.join(', ')}: ${text}`),
      ),
  };
}
