// The overview in the panel: a tree of the contracts, which is asked for again while it is visible.

import {
  commands,
  Disposable,
  EventEmitter,
  languages,
  Range,
  ThemeColor,
  ThemeIcon,
  TreeItem,
  TreeItemCollapsibleState,
  Uri,
  window,
  workspace,
  type TreeDataProvider,
  type TreeView,
} from "vscode";
import type { Command } from "vscode-languageclient";
import { ICONS, startsExpanded, type Row } from "./overview";

const VIEW = "bellwether.overview";
const CHOOSE = "bellwether.chooseOverviewRow";
/** Changes within this time cause one request. */
const DELAY_MS = 300;

export interface OverviewSource {
  overview(): Promise<Row[]>;
  run(command: Command): Promise<void>;
}

export class OverviewView implements TreeDataProvider<Row>, Disposable {
  readonly #source: OverviewSource;
  readonly #changed = new EventEmitter<void>();
  readonly onDidChangeTreeData = this.#changed.event;
  readonly #view: TreeView<Row>;
  readonly #subscriptions: Disposable;
  #rows: Row[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(source: OverviewSource) {
    this.#source = source;
    this.#view = window.createTreeView(VIEW, { treeDataProvider: this });
    this.#subscriptions = Disposable.from(
      this.#changed,
      this.#view,
      this.#view.onDidChangeVisibility(() => this.refresh()),
      languages.onDidChangeDiagnostics(() => this.refresh()),
      workspace.onDidChangeTextDocument(() => this.refresh()),
      commands.registerCommand(CHOOSE, (row: Row) => this.#choose(row)),
    );
  }

  async show(): Promise<void> {
    await commands.executeCommand(`${VIEW}.focus`);
  }

  refresh(): void {
    if (this.#view.visible) {
      this.#timer ??= setTimeout(() => void this.#load(), DELAY_MS);
    }
  }

  getChildren(row?: Row): Row[] {
    return row === undefined ? this.#rows : (row.children ?? []);
  }

  getTreeItem(row: Row): TreeItem {
    const item = new TreeItem(row.text);
    const [icon, colour] = ICONS[row.kind];
    item.iconPath = new ThemeIcon(icon, new ThemeColor(colour));
    item.description = row.detail;
    item.tooltip = [row.text, row.detail].join("\n");
    item.command = { title: row.text, command: CHOOSE, arguments: [row] };
    if (this.getChildren(row).length > 0) {
      const isExpanded = startsExpanded(row, this.#rows.length);
      item.collapsibleState = isExpanded ? TreeItemCollapsibleState.Expanded : TreeItemCollapsibleState.Collapsed;
      // VS Code keeps the state of an id, so a contract that comes to need attention gets another.
      item.id = `${row.location?.uri ?? ""} ${row.id ?? row.text} ${String(isExpanded)}`;
    }
    return item;
  }

  dispose(): void {
    clearTimeout(this.#timer);
    this.#subscriptions.dispose();
  }

  async #load(): Promise<void> {
    this.#timer = undefined;
    // The server has just gone, which the status item shows.
    const rows = await this.#source.overview().catch(() => []);
    if (JSON.stringify(rows) !== JSON.stringify(this.#rows)) {
      this.#rows = rows;
      this.#changed.fire();
    }
  }

  async #choose({ location, command, isQuickFix }: Row): Promise<void> {
    if (location !== undefined) {
      const { line, character } = location.range.start;
      await window.showTextDocument(Uri.parse(location.uri), { selection: new Range(line, character, line, character) });
    }
    if (command !== undefined) {
      await this.#source.run(command);
    } else if (isQuickFix === true) {
      await commands.executeCommand("editor.action.quickFix");
    }
  }
}
