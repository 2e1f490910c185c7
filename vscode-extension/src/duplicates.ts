// Another Solidity extension may show the same compiler error. Pure; compilerErrors.ts applies it.

/** What is compared of a diagnostic. */
export interface Reported {
  source?: string;
  message: string;
  range: { start: { line: number } };
}

/** The source of the compiler's messages that the server passes on. */
export const SOLC = "solc";

/** `ours` without the compiler's messages that one of the `others` has on the same line. */
export function withoutDuplicates<T extends Reported>(ours: readonly T[], others: readonly Reported[]): T[] {
  const isShown = (it: T) => others.some((other) => other.range.start.line === it.range.start.line && other.message.includes(it.message));
  return ours.filter((it) => it.source !== SOLC || !isShown(it));
}
