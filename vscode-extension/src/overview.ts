// The answer to `bellwether/overview`: rows that the server has worded. Pure; overviewView.ts shows them.

import type { Command, Location } from "vscode-languageclient";

export const OVERVIEW = "bellwether/overview";

/** The icon of each kind of row, and its colour. */
export const ICONS = {
  failed: ["error", "testing.iconFailed"],
  note: ["info", "editorInfo.foreground"],
  held: ["check", "testing.iconPassed"],
  pending: ["history", "testing.iconQueued"],
  open: ["circle-large-outline", "editorWarning.foreground"],
  next: ["arrow-right", "textLink.foreground"],
  contract: ["symbol-class", "foreground"],
} as const;

export interface Row {
  /** Set for a contract, and the same across builds. */
  id?: string;
  kind: keyof typeof ICONS;
  text: string;
  detail: string;
  location?: Location;
  /** A command of the server. */
  command?: Command;
  /** Whether the step is one of the quick fixes at the location. */
  isQuickFix?: boolean;
  children?: Row[];
}

/** The most contracts that all start expanded. Of more, only the failing ones do. */
const MAX_EXPANDED = 8;

/** The rows of an answer. A server of another version must not break the client. */
export function parseOverview(answer: unknown): Row[] {
  return typeof answer === "object" && answer !== null && "rows" in answer ? rowsOf(answer.rows) : [];
}

function rowsOf(rows: unknown): Row[] {
  return Array.isArray(rows) ? rows.filter(isRow).map((row) => ({ ...row, children: rowsOf(row.children) })) : [];
}

function isRow(row: unknown): row is Row {
  if (typeof row !== "object" || row === null) {
    return false;
  }
  const { kind, text, detail } = row as Record<string, unknown>;
  return typeof kind === "string" && kind in ICONS && typeof text === "string" && typeof detail === "string";
}

/** A test contract whose tests all hold has nothing to show. */
export function startsExpanded(row: Row, contracts: number): boolean {
  const needsAttention = row.children?.some(({ kind }) => kind !== "held" && kind !== "pending") ?? false;
  return row.kind === "failed" || (needsAttention && contracts <= MAX_EXPANDED);
}
