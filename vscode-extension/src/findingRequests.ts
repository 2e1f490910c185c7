// What the client asks of the server about one finding (`bellwether/trace`, `bellwether/finding`). Pure; findings.ts shows it.

export const TRACE = "bellwether/trace";
export const FINDING = "bellwether/finding";

/** The answer to `bellwether/trace`. */
export interface Trace {
  title: string;
  text: string;
  /** The URI of the folder from which the paths in the text count. */
  root?: string;
  /** The line of the text at which the last call ends, from 0. */
  failure?: number;
}

/** What is told as a `Trace`, or undefined if it is none. */
export function parseTrace(told: unknown): Trace | undefined {
  if (typeof told !== "object" || told === null) {
    return undefined;
  }
  const { title, text, root, failure } = told as Record<string, unknown>;
  if (typeof title !== "string" || typeof text !== "string") {
    return undefined;
  }
  return { title, text, ...(typeof root === "string" ? { root } : {}), ...(typeof failure === "number" ? { failure } : {}) };
}
