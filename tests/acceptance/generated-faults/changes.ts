// Random changes of a working application, and harmless ones. Nothing here knows which of the random ones break it.

import { isObject, pick, type Random } from '../../../runtime/index.ts';
import { object } from '../faults/fault.ts';
import { podSpecOf, STORES, type Application, type Manifest } from './applications.ts';

export type Change = { readonly text: string } & (
  | {
      readonly type: 'write';
      /** Undefined for a new object, and for a deleted one. */
      readonly before: Manifest | undefined;
      readonly after: Manifest | undefined;
      /** The workloads that the user restarts, because they read the object at their start. */
      readonly restarts: readonly string[];
      /** A line names this change if it has all these words. */
      readonly words: readonly string[];
    }
  | { readonly type: 'stop'; readonly workload: string }
);

type Path = readonly (string | number)[];

function leavesOf(value: unknown, path: Path): readonly Path[] {
  if (Array.isArray(value)) return value.flatMap((item, index) => leavesOf(item, [...path, index]));
  return isObject(value)
    ? Object.entries(value).flatMap(([key, item]) => leavesOf(item, [...path, key]))
    : [path];
}

const valueAt = (root: unknown, path: Path): unknown =>
  path.reduce((value, key) => (value as Record<string, unknown>)[key], root);

/** Undefined removes the field. */
function withValue(manifest: Manifest, path: Path, value: unknown): Manifest {
  const copy = structuredClone(manifest);
  const parent = valueAt(copy, path.slice(0, -1)) as Record<string, unknown>;
  if (value === undefined && Array.isArray(parent)) parent.splice(Number(path.at(-1)), 1);
  else parent[path.at(-1)!] = value;
  return copy;
}

function mistyped(text: string, random: Random): string {
  const { index = 0, 0: word = '' } = pick(random, [...text.matchAll(/[A-Za-z]{2,}/g)]) ?? {};
  const at = index + random.integer(Math.max(1, word.length));
  return `${text.slice(0, at)}${text[at] === 'x' ? 'z' : 'x'}${text.slice(at + 1)}`;
}

function mutated(value: unknown, random: Random): unknown {
  if (random.integer(8) === 0) return undefined;
  const other = (number: number): number =>
    pick(random, [0, number + 1, number + 8, number * 100_000])!;
  if (typeof value === 'number') return other(value);
  const [, amount, unit] = /^(\d+)(m|Mi|)$/.exec(String(value)) ?? [];
  if (amount === undefined) return mistyped(String(value), random);
  return unit === ''
    ? String(other(Number(amount)))
    : `${Math.ceil(Number(amount) / pick(random, [16, 50])!)}${unit}`;
}

/** What the user calls the field: a variable by its name, and an item of a list by the list's. */
function fieldWord(manifest: Manifest, path: Path): string {
  const [last, parent] = [path.at(-1), path.at(-3)];
  if (parent === 'env') return valueAt(manifest, [...path.slice(0, -1), 'name']) as string;
  return typeof last === 'number' ? String(path.at(-2)) : String(last);
}

const WORKLOADS = ['web', 'api', 'worker'];

function changeField({ objects }: Application, random: Random): Change {
  // Deployments have most of the fields, and each object should get its turn.
  const before = pick(random, objects)!;
  const { kind, metadata } = before;
  const root = 'data' in before ? 'data' : 'spec';
  const path = pick(random, leavesOf(before[root], [root]))!;
  const old = valueAt(before, path);
  const value = mutated(kind === 'Secret' ? atob(String(old)) : old, random);
  const isVariable = root === 'data' && !metadata.name.endsWith('-code');
  return {
    type: 'write',
    text: `${kind} ${metadata.name}: ${path.join('.')} ${String(old).length > 60 ? 'is edited' : `${JSON.stringify(old)} -> ${JSON.stringify(value)}`}`,
    before,
    after: withValue(
      before,
      path,
      kind === 'Secret' && typeof value === 'string' ? btoa(value) : value,
    ),
    restarts: isVariable ? [pick(random, WORKLOADS)!] : [],
    // A name identifies its item of a list, whose other fields then seem to change.
    words: [
      metadata.name,
      ...(path.at(-1) === 'name' && path.at(-3) !== 'env' ? [] : [fieldWord(before, path)]),
    ],
  };
}

const creation = (after: object): Change => {
  const { kind, metadata } = after as Manifest;
  const text = `${kind} ${metadata.name} is created`;
  return {
    type: 'write',
    text,
    before: undefined,
    after: after as Manifest,
    restarts: [],
    words: [metadata.name],
  };
};

const jobOf = ({ store }: Application, name: string, script: string): object =>
  object('batch/v1', 'Job', name, {
    spec: {
      template: {
        spec: podSpecOf(store, { command: ['sh', '-c', script] }, { restartPolicy: 'Never' }),
      },
    },
  });

export function randomChange(application: Application, random: Random): Change {
  const choice = random.integer(20);
  if (choice < 14) return changeField(application, random);
  if (choice < 17) {
    const workload = pick(random, [...WORKLOADS, 'web', 'store'])!;
    return { type: 'stop', text: `a pod of ${workload} is stopped`, workload };
  }
  if (choice < 18) {
    const before = pick(random, application.objects)!;
    const { kind, metadata } = before;
    const words = ['deleted', metadata.name];
    return {
      type: 'write',
      text: `${kind} ${metadata.name} is deleted`,
      before,
      after: undefined,
      restarts: [],
      words,
    };
  }
  if (choice < 19) return creation(jobOf(application, 'migrate', STORES[application.store].block));
  const podSelector = { matchLabels: { app: pick(random, WORKLOADS) } };
  const policyTypes = [pick(random, ['Ingress', 'Egress'])];
  return creation(
    object('networking.k8s.io/v1', 'NetworkPolicy', 'lockdown', {
      spec: { podSelector, policyTypes },
    }),
  );
}

/** `serial` makes the change differ from earlier ones. */
export function harmlessChange(application: Application, random: Random, serial: number): Change {
  const find = (kind: string, name: string): Manifest =>
    application.objects.find((one) => one.kind === kind && one.metadata.name === name)!;
  const set = (before: Manifest, path: Path, value: unknown): Change => ({
    type: 'write',
    text: `${before.kind} ${before.metadata.name}: ${path.join('.')} is set`,
    before,
    after: withValue(before, path, value),
    restarts: [],
    words: [],
  });
  const program = find('Deployment', pick(random, ['web', 'api'])!);
  const main = ['spec', 'template', 'spec', 'containers', 0];
  const env = valueAt(program, [...main, 'env']) as readonly object[];
  return pick(random, [
    () => set(program, [...main, 'env'], [...env, { name: `FEATURE_${serial}`, value: 'on' }]),
    () => set(program, [...main, 'resources', 'limits', 'memory'], `${200 + serial}Mi`),
    () => set(program, ['spec', 'template', 'metadata', 'labels', 'release'], `r${serial}`),
    () => set(program, ['spec', 'replicas'], 1 + Number(valueAt(program, ['spec', 'replicas']))),
    () => set(find('Service', 'web'), ['metadata', 'annotations'], { owner: `team-${serial}` }),
    () => set(find('ConfigMap', 'settings'), ['data', 'BANNER'], `sale ${serial}`),
    () => set(find('ConfigMap', 'web-code'), ['data', 'notes.txt'], `release ${serial}`),
    () => creation(jobOf(application, `report-${serial}`, STORES[application.store].read)),
  ])!();
}
