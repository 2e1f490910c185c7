// Keeps a compiler error from showing twice beside another Solidity extension, whichever reports it first.

import { languages, type Diagnostic, type Disposable, type Uri } from "vscode";
import { SOLC, withoutDuplicates } from "./duplicates";

type Show = (uri: Uri, diagnostics: Diagnostic[]) => void;

export class CompilerErrors implements Disposable {
  /** For each file with compiler errors: all diagnostics that the server sent, and those that are shown. */
  readonly #files = new Map<string, { sent: Diagnostic[]; shown: Diagnostic[]; show: Show }>();
  readonly #listener = languages.onDidChangeDiagnostics(({ uris }) => uris.forEach((uri) => this.#recheck(uri)));

  /** Shows the server's diagnostics of a file. */
  handle(uri: Uri, sent: Diagnostic[], show: Show): void {
    const before = this.#files.get(uri.toString())?.shown ?? [];
    const shown = withoutDuplicates(sent, others(uri, before));
    if (sent.some((it) => it.source === SOLC)) {
      this.#files.set(uri.toString(), { sent, shown, show });
    } else {
      this.#files.delete(uri.toString());
    }
    show(uri, shown);
  }

  dispose(): void {
    this.#listener.dispose();
  }

  #recheck(uri: Uri): void {
    const file = this.#files.get(uri.toString());
    if (file !== undefined && withoutDuplicates(file.sent, others(uri, file.shown)).length !== file.shown.length) {
      this.handle(uri, file.sent, file.show);
    }
  }
}

function others(uri: Uri, ours: readonly Diagnostic[]): Diagnostic[] {
  return languages.getDiagnostics(uri).filter((it) => !ours.includes(it));
}
