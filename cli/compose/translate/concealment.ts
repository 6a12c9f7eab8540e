// Keeps the values of variables out of a service's pod template, which viewers can read. They go into a Secret. Pure.

import type { Container, Lifecycle } from 'kubernetes-types/core/v1.d.ts';
import { concealCommand } from '../../../actors/index.ts';
import type { KeyPath } from '../project.ts';
import type { KubeObject, ServiceContext } from './context.ts';
import { uploadName } from './deployed.ts';
import { EXTENSION } from './extension.ts';
import { compact, metadataOf } from './names.ts';

/** The values that were substituted at these keys of the service, and their parts: a command is split and unquoted later. */
function secretsAt({ project, key }: ServiceContext, paths: readonly KeyPath[]): readonly string[] {
  const values = paths.flatMap((path) => project.variablesAt(['services', key, ...path]));
  const parts = values.flatMap((value) => [value, ...value.split(/[\s"'\\;&|<>]+/)]);
  return [...new Set(parts)].filter((part) => part !== '').toSorted((a, b) => b.length - a.length);
}

/** Whether the text at this key of the service has the value of a variable. */
export const hasVariable = (context: ServiceContext, path: KeyPath, text: string): boolean =>
  secretsAt(context, [path]).some((secret) => text.includes(secret));

/** The text of a word in which `$` is escaped for Kubernetes. */
const plain = (word: string): string => word.replaceAll('$$', '$');

export interface Concealed {
  readonly container: Container;
  /** The command of `x-skein.before_backup`. */
  readonly backupCommand: readonly string[] | undefined;
  readonly objects: readonly KubeObject[];
}

export function conceal(context: ServiceContext, given: Container): Concealed {
  const values = new Map<string, string>();
  const store = (value: string): string => {
    const name = `SKEIN_VALUE_${values.size + 1}`;
    values.set(name, value);
    return name;
  };

  const argumentSecrets = secretsAt(context, [['entrypoint'], ['command']]);
  const pattern = new RegExp(
    `(${argumentSecrets.map((secret) => RegExp.escape(secret)).join('|')})`,
  );
  const concealWord = (word: string): string => {
    const pieces = argumentSecrets.length === 0 ? [] : plain(word).split(pattern);
    if (pieces.length < 2) return word;
    return pieces
      .map((piece, index) =>
        index % 2 === 0 ? piece.replaceAll('$', '$$$$') : `$(${store(piece)})`,
      )
      .join('');
  };

  const concealWords = (words: readonly string[], path: KeyPath): string[] | undefined => {
    if (!words.some((word) => hasVariable(context, path, word))) return undefined;
    const { name, value, command } = concealCommand(words, values.size + 1);
    values.set(name, value);
    return command;
  };

  const checked = given.readinessProbe?.exec?.command?.map(plain) ?? [];
  const check = concealWords(checked, ['healthcheck', 'test']);
  const concealHook = (key: 'postStart' | 'preStop', path: string): Lifecycle => {
    const command = concealWords(given.lifecycle?.[key]?.exec?.command ?? [], [path]);
    return command === undefined ? {} : { [key]: { exec: { command } } };
  };
  const lifecycle = {
    ...given.lifecycle,
    ...concealHook('postStart', 'post_start'),
    ...concealHook('preStop', 'pre_stop'),
  };
  const hook = context.extension.before_backup;
  const hookWords = typeof hook === 'string' ? ['sh', '-c', hook] : hook;
  const backupCommand =
    hookWords && (concealWords(hookWords, [EXTENSION, 'before_backup']) ?? hookWords);
  const [command, args] = [given.command, given.args].map((words) => words?.map(concealWord));
  // These have names that cannot be the keys of a Secret.
  const env = given.env?.map(({ name, value = '' }) => ({
    name,
    value: `$(${store(plain(value))})`,
  }));
  if (values.size === 0) return { container: given, backupCommand, objects: [] };

  const name = uploadName(context, { kind: 'Secret', purpose: 'values', content: [...values] });
  const container = compact<Container>({
    ...given,
    command,
    args,
    env,
    lifecycle,
    envFrom: [...(given.envFrom ?? []), { secretRef: { name } }],
    ...(check && {
      startupProbe: { ...given.startupProbe, exec: { command: check } },
      readinessProbe: { ...given.readinessProbe, exec: { command: check } },
    }),
  });
  const metadata = metadataOf(context, name);
  const secret = {
    apiVersion: 'v1',
    kind: 'Secret',
    metadata,
    stringData: Object.fromEntries(values),
  };
  return { container, backupCommand, objects: [secret] };
}
