import { randomBytes } from 'node:crypto';

const consonants = 'bdfghjklmnprstvz';
const vowels = 'aiou';
const wordCount = 4;
const wordBits = 16;

/**
 * Returns four pronounceable words of 16 bits each (proquints: alternating consonants and vowels). With 64 random bits and
 * scrypt, an attacker who has recorded a session cannot brute-force the passphrase.
 */
export function createPassphrase(): string {
  const bytes = randomBytes((wordCount * wordBits) / 8);
  return Array.from({ length: wordCount }, (_, index) => spell(bytes.readUInt16BE(index * 2))).join(' ');
}

function spell(value: number): string {
  const consonant = (shift: number): string => consonants.charAt((value >> shift) & 0xf);
  const vowel = (shift: number): string => vowels.charAt((value >> shift) & 0x3);
  return consonant(12) + vowel(10) + consonant(6) + vowel(4) + consonant(0);
}

/** Normalizes typed input to lower-case words with single spaces. Dashes separate words too. Undefined if it is invalid. */
export function normalizePassphrase(text: string): string | undefined {
  const words = text
    .toLowerCase()
    .split(/[\s-]+/)
    .filter((word) => word !== '');
  const pattern = new RegExp(`^([${consonants}][${vowels}]){2}[${consonants}]$`);
  return words.length === wordCount && words.every((word) => pattern.test(word))
    ? words.join(' ')
    : undefined;
}
