// Tracks a project's own env files while it is read: the cluster supplies what they lack, and stores what they have.

import type { ComposeProject } from '../project.ts';

type Values = Readonly<Record<string, string>>;

/** These choose the files and services, and are named in none. */
const COMPOSE_SETTINGS = ['COMPOSE_FILE', 'COMPOSE_PATH_SEPARATOR', 'COMPOSE_PROFILES'];

export interface OwnEnvFiles {
  /** Declares that the file at this path is, or is part of, the project's `.env` or `.env.ENVIRONMENT`. */
  readonly declare: (path: string, name: string) => void;
  /** The cluster's values for the file, without those that a local file has defined. Undefined for any other file. */
  readonly storedFor: (path: string) => Values | undefined;
  readonly noteValue: (path: string, name: string, value: string) => void;
  /** A service gets all variables of this file. */
  readonly noteWholeUse: (path: string) => void;
  /** Any variable that a file other than these names counts as used. */
  readonly noteText: (path: string, text: string) => void;
  readonly result: () => NonNullable<ComposeProject['envFiles']>;
}

export function trackOwnEnvFiles(stored: Readonly<Record<string, Values>>): OwnEnvFiles {
  const names = new Map<string, string>();
  const local = new Map<string, Map<string, string>>();
  const wholeUses = new Set<string>();
  const words = new Set(COMPOSE_SETTINGS);
  return {
    declare: (path, name) => void names.set(path, name),
    storedFor: (path) => {
      const values = stored[names.get(path) ?? ''];
      const isLocal = (name: string): boolean =>
        [...local].some(
          ([other, own]) => other !== path && names.get(other) === names.get(path) && own.has(name),
        );
      return (
        values && Object.fromEntries(Object.entries(values).filter(([name]) => !isLocal(name)))
      );
    },
    noteValue: (path, name, value) => {
      if (names.has(path)) local.getOrInsertComputed(path, () => new Map()).set(name, value);
    },
    noteWholeUse: (path) => void wholeUses.add(path),
    noteText: (path, text) => {
      if (!names.has(path)) for (const [word] of text.matchAll(/\w+/g)) words.add(word);
    },
    result: () => {
      const used: Record<string, Values> = {};
      const paths: Record<string, string> = {};
      for (const [path, values] of local) {
        const name = names.get(path)!;
        const own = [...values].filter(([variable]) => wholeUses.has(path) || words.has(variable));
        used[name] = { ...used[name], ...Object.fromEntries(own) };
        paths[name] = path;
      }
      return { local: used, paths, stored };
    },
  };
}
