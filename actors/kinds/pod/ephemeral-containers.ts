// Validates ephemeral containers, which are added to a running pod for debugging and never removed.

import type { EphemeralContainer, Pod } from 'kubernetes-types/core/v1.d.ts';
import { duplicate, forbidden, notFound, type FieldError } from '../rules/field-errors.ts';
import { sameValue } from '../rules/field-rules.ts';
import type { PartStrategy } from '../kind-definition.ts';
import { validateContainer } from './container-validation.ts';
import { volumesOf } from './mount-validation.ts';

type Errors = readonly FieldError[];

const PATH = 'spec.ephemeralContainers';

/** Fields that make no sense in a container that is never restarted or probed. */
const NOT_FOR_THEM = [
  'ports',
  'livenessProbe',
  'readinessProbe',
  'startupProbe',
  'lifecycle',
  'resources',
  'resizePolicy',
  'restartPolicy',
  'restartPolicyRules',
] as const;

const containersOf = (pod: Readonly<Pod>): readonly EphemeralContainer[] =>
  pod.spec?.ephemeralContainers ?? [];

/** A pod cannot be created with ephemeral containers. */
export const refuseEphemeralContainers = (pod: Readonly<Pod>): Errors =>
  containersOf(pod).length === 0 ? [] : [forbidden(PATH, 'cannot be set on create')];

/** For pods/ephemeralcontainers: the old pod with the given list of ephemeral containers. */
export const ephemeralContainersPart: PartStrategy<'Pod'> = {
  take: (given, old) => {
    const { ephemeralContainers } = given.spec ?? {};
    const { ephemeralContainers: _were, ...spec } = old.spec!;
    const list = ephemeralContainers === undefined ? {} : { ephemeralContainers };
    return { ...old, spec: { ...spec, ...list } };
  },
  validate: (next, old) => [...validateAll(next), ...validateKept(next, old)],
};

function validateAll(pod: Readonly<Pod>): Errors {
  const { containers = [], initContainers = [], volumes = [] } = pod.spec ?? {};
  const regular = new Set([...containers, ...initContainers].map(({ name }) => name));
  const named = volumesOf(volumes);
  const seen = new Set(regular);
  return containersOf(pod).flatMap((container, i) => {
    const path = `${PATH}[${i}]`;
    const { name, targetContainerName: target = '', ...rest } = container;
    const errors: FieldError[] = [
      ...validateContainer({ ...rest, name }, path, named),
      ...validateFields(container, path),
    ];
    if (seen.has(name)) errors.push(duplicate(`${path}.name`, name));
    seen.add(name);
    if (target !== '' && !regular.has(target)) {
      errors.push(notFound(`${path}.targetContainerName`, target));
    }
    return errors;
  });
}

function validateFields(container: Readonly<EphemeralContainer>, path: string): Errors {
  const detail = 'cannot be set for an Ephemeral Container';
  const fields = container as unknown as Readonly<Record<string, unknown>>;
  // `resources` defaults to an empty object, which does not count as set.
  const set = NOT_FOR_THEM.filter((name) => Object.keys(fields[name] ?? {}).length > 0);
  const mounts = container.volumeMounts ?? [];
  return [
    ...set.map((name) => forbidden(`${path}.${name}`, detail)),
    ...mounts.flatMap(({ subPath, subPathExpr }, i) =>
      Object.entries({ subPath, subPathExpr }).flatMap(([name, value]) =>
        (value ?? '') === '' ? [] : [forbidden(`${path}.volumeMounts[${i}].${name}`, detail)],
      ),
    ),
  ];
}

/** Existing ephemeral containers cannot be changed or removed. */
function validateKept(next: Readonly<Pod>, old: Readonly<Pod>): Errors {
  const now = new Map(containersOf(next).map((container) => [container.name, container]));
  return containersOf(old).flatMap((container) => {
    const { name } = container;
    const current = now.get(name);
    const prefix = `existing ephemeral containers ${JSON.stringify(name)} may not be`;
    if (current === undefined) return [forbidden(PATH, `${prefix} removed`)];
    return sameValue(current, container) ? [] : [forbidden(PATH, `${prefix} changed`)];
  });
}
