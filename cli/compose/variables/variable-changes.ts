// The variables that the cluster holds for a project, and what a deployment's local values do to them. Pure.

import { createHash } from 'node:crypto';

/** How many earlier values of a variable are recognised. */
const HISTORY_LIMIT = 20;

export interface StoredVariable {
  readonly value: string;
  readonly changedAt: string;
  /** The computer and the folder whose deployment has stored the value. Absent after `compose env`. */
  readonly origin?: string | undefined;
  /** The hashes of its earlier values. */
  readonly earlier: readonly string[];
}

type ByFile<T> = Readonly<Record<string, Readonly<Record<string, T>>>>;

/** By the env file that they stand for, `.env` or `.env.ENVIRONMENT`, and by name. */
export type StoredVariables = ByFile<StoredVariable>;
export type VariableValues = ByFile<string>;

export interface VariableChange {
  readonly file: string;
  readonly name: string;
  /** Undefined removes the variable. */
  readonly value: string | undefined;
}

const hashOf = (name: string, value: string): string =>
  createHash('sha256').update(`${name}=${value}`).digest('base64url');

export const storedVariable = (
  stored: StoredVariables,
  file: string,
  name: string,
): StoredVariable | undefined =>
  Object.hasOwn(stored[file] ?? {}, name) ? stored[file]![name] : undefined;

export const valuesOf = (stored: StoredVariables): VariableValues =>
  Object.fromEntries(
    Object.entries(stored).map(([file, variables]) => [
      file,
      Object.fromEntries(Object.entries(variables).map(([name, { value }]) => [name, value])),
    ]),
  );

export function withChanges(
  stored: StoredVariables,
  changes: readonly VariableChange[],
  stamp: Pick<StoredVariable, 'changedAt' | 'origin'>,
): StoredVariables {
  return changes.reduce((all, { file, name, value }) => {
    const before = storedVariable(all, file, name);
    if (before?.value === value) return all;
    const others = Object.entries(all[file] ?? {}).filter(([other]) => other !== name);
    const earlier =
      before === undefined
        ? []
        : [...before.earlier, hashOf(name, before.value)].slice(-HISTORY_LIMIT);
    const own = value === undefined ? [] : [[name, { value, ...stamp, earlier }] as const];
    return { ...all, [file]: Object.fromEntries([...others, ...own]) };
  }, stored);
}

export interface LocalVariables {
  /** What this computer's env files define and the project uses. */
  readonly files: VariableValues;
  readonly shell: Readonly<Record<string, string | undefined>>;
  readonly origin: string;
  /** When each file was last written. */
  readonly writtenMs: (file: string) => number | undefined;
}

export interface LocalChange extends VariableChange {
  readonly value: string;
  readonly isFromShell: boolean;
  /**
   * - `new`: the cluster lacks the variable
   * - `own`: this folder has stored the value that it replaces
   * - `foreign`: somebody else has
   * - `stale`: somebody else has, and later than this value is from
   */
  readonly type: 'new' | 'own' | 'foreign' | 'stale';
}

/** A variable of the shell counts only if the project holds one of that name, so that `DEBUG=1 skein deploy` does not last. */
export function localChanges(
  stored: StoredVariables,
  local: LocalVariables,
): readonly LocalChange[] {
  // `.env.ENVIRONMENT` overrides `.env`, and comes after it.
  const files = [...new Set([...Object.keys(stored), ...Object.keys(local.files)])].toSorted();
  const valuesIn = (file: string): ReadonlyMap<string, string> =>
    new Map(Object.entries({ ...valuesOf(stored)[file], ...local.files[file] }));
  return files.flatMap((file) =>
    [...valuesIn(file)].flatMap(([name, written]): readonly LocalChange[] => {
      const isInEffect = files.findLast((one) => valuesIn(one).has(name)) === file;
      const ofShell =
        isInEffect && Object.hasOwn(local.shell, name) ? local.shell[name] : undefined;
      const change = { file, name, value: ofShell ?? written, isFromShell: ofShell !== undefined };
      const before = storedVariable(stored, file, name);
      if (before === undefined) return [{ ...change, type: 'new' }];
      if (before.value === change.value) return [];
      if (before.origin === local.origin) return [{ ...change, type: 'own' }];
      const isOlder =
        !change.isFromShell && (local.writtenMs(file) ?? Infinity) < Date.parse(before.changedAt);
      const isStale = isOlder || before.earlier.includes(hashOf(name, change.value));
      return [{ ...change, type: isStale ? 'stale' : 'foreign' }];
    }),
  );
}
