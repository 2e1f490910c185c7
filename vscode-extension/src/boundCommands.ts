// Commands with their arguments bound. VS Code keeps the arguments of a code action's command only until the next list of actions,
// which a cursor move or a new diagnostic asks for. A light bulb that still shows the old list then fails with "Actual command not
// found". A command without arguments is called directly. Pure; session.ts gives it VS Code's registry.

/** The most commands that stay registered: the actions of many lists. Heuristic. */
export const MAX_COMMANDS = 256;

export interface Invocation {
  title: string;
  command: string;
  arguments?: unknown[];
}

export interface Registry {
  registerCommand(name: string, run: () => unknown): { dispose(): void };
  executeCommand(name: string, ...values: unknown[]): unknown;
}

/** Counts across sessions, so that an action of a server that has ended never runs another command. */
let nextNumber = 0;

export class BoundCommands {
  readonly #registry: Registry;
  /** By the command and its arguments, the most recently used last. */
  readonly #known = new Map<string, { name: string; registration: { dispose(): void } }>();

  constructor(registry: Registry) {
    this.#registry = registry;
  }

  /** A command that does the same without arguments. */
  bind({ title, command, arguments: values = [] }: Invocation): Invocation {
    if (values.length === 0) {
      return { title, command };
    }
    const key = JSON.stringify([command, values]);
    let bound = this.#known.get(key);
    if (bound === undefined) {
      const name = `_bellwether.bound.${nextNumber++}`;
      bound = { name, registration: this.#registry.registerCommand(name, () => this.#registry.executeCommand(command, ...values)) };
    }
    this.#known.delete(key);
    this.#known.set(key, bound);
    this.#keepAtMost(MAX_COMMANDS);
    return { title, command: bound.name };
  }

  dispose(): void {
    this.#keepAtMost(0);
  }

  #keepAtMost(count: number): void {
    for (const [key, { registration }] of this.#known) {
      if (this.#known.size <= count) {
        return;
      }
      registration.dispose();
      this.#known.delete(key);
    }
  }
}
