// Validates a container's environment variables, and other values that come from fields of its pod.

import type {
  ConfigMapKeySelector,
  Container,
  EnvVar,
  ObjectFieldSelector,
  ResourceFieldSelector,
} from 'kubernetes-types/core/v1.d.ts';
import { invalid, required, type FieldError } from '../rules/field-errors.ts';
import { invalidBecause, oneOf, optionalName, requiredName } from '../rules/field-rules.ts';
import {
  envNameProblems,
  qualifiedNameProblems,
  subdomainProblems,
} from '../../values/name-rules.ts';
import { keyProblems } from '../core/config-data.ts';

type Errors = readonly FieldError[];

/** Validates sources that set all values of a ConfigMap or a Secret as variables. */
export const validateEnvFrom = (sources: Container['envFrom'], path: string): Errors =>
  (sources ?? []).flatMap(({ configMapRef, secretRef, prefix }, i) => {
    const given = Object.entries({ configMapRef, secretRef }).filter(
      ([, ref]) => ref !== undefined,
    );
    const errors = optionalName(`${path}[${i}].prefix`, prefix, envNameProblems);
    if (given.length === 1) {
      const [field, ref] = given[0]!;
      const at = `${path}[${i}].${field}.name`;
      return [...errors, ...requiredName(at, ref?.name, subdomainProblems)];
    }
    const detail =
      given.length === 0
        ? 'must specify one of: `configMapRef` or `secretRef`'
        : 'may not have more than one field specified at a time';
    return [...errors, invalid(path, '', detail)];
  });

export function validateVariable(
  { name, value = '', valueFrom }: Readonly<EnvVar>,
  path: string,
): Errors {
  const errors = [...requiredName(`${path}.name`, name, envNameProblems)];
  if (valueFrom === undefined) return errors;
  const at = `${path}.valueFrom`;
  const sources = Object.keys(valueFrom);
  if (sources.length === 0) {
    const known = '`fieldRef`, `resourceFieldRef`, `configMapKeyRef` or `secretKeyRef`';
    errors.push(invalid(at, '', `must specify one of: ${known}`));
  }
  if (value !== '') {
    errors.push(invalid(at, '', 'may not be specified when `value` is not empty'));
  } else if (sources.length > 1) {
    errors.push(invalid(at, '', 'may not have more than one field specified at a time'));
  }
  const { fieldRef, resourceFieldRef, configMapKeyRef, secretKeyRef } = valueFrom;
  return [
    ...errors,
    ...validateFieldRef(fieldRef, `${at}.fieldRef`, OF_VARIABLES),
    ...validateResourceRef(resourceFieldRef, `${at}.resourceFieldRef`),
    ...validateKeyRef(configMapKeyRef, `${at}.configMapKeyRef`),
    ...validateKeyRef(secretKeyRef, `${at}.secretKeyRef`),
  ];
}

const validateKeyRef = (ref: ConfigMapKeySelector | undefined, path: string): Errors =>
  ref === undefined
    ? []
    : [
        ...invalidBecause(`${path}.name`, ref.name ?? '', subdomainProblems(ref.name ?? '')),
        ...requiredName(`${path}.key`, ref.key, keyProblems),
      ];

const OF_VARIABLES = [
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
  'spec.nodeName',
  'spec.serviceAccountName',
  'status.hostIP',
  'status.hostIPs',
  'status.podIP',
  'status.podIPs',
];

/** The fields that files may contain; for labels and annotations, all of them. */
export const OF_FILES = [
  'metadata.annotations',
  'metadata.labels',
  'metadata.name',
  'metadata.namespace',
  'metadata.uid',
];

export function validateFieldRef(
  ref: ObjectFieldSelector | undefined,
  path: string,
  supported: readonly string[],
): Errors {
  if (ref === undefined) return [];
  const { fieldPath, apiVersion = 'v1' } = ref;
  const at = `${path}.fieldPath`;
  if ((fieldPath ?? '') === '') return [required(at)];
  if (apiVersion !== 'v1') return [invalid(at, fieldPath, `unsupported version ${apiVersion}`)];
  const [, kind, key] = /^metadata\.(labels|annotations)\['(.*)'\]$/.exec(fieldPath) ?? [];
  if (key === undefined) return oneOf(at, fieldPath, supported);
  // The keys of annotations are case-insensitive, as everywhere in Kubernetes.
  const name = kind === 'labels' ? key : key.toLowerCase();
  return invalidBecause(path, key, qualifiedNameProblems(name));
}

const RESOURCES = ['cpu', 'ephemeral-storage', 'memory'].flatMap((name) => [
  `limits.${name}`,
  `requests.${name}`,
]);
const HUGE_PAGES = /^(limits|requests)\.hugepages-/;
const CPU_DIVISORS = ['1', '1m'];
const BYTE_DIVISORS = ['1', ...['k', 'M', 'G', 'T', 'P', 'E'].map((unit) => `1${unit}`)].concat(
  ['Ki', 'Mi', 'Gi', 'Ti', 'Pi', 'Ei'].map((unit) => `1${unit}`),
);

export function validateResourceRef(ref: ResourceFieldSelector | undefined, path: string): Errors {
  if (ref === undefined) return [];
  const { resource, divisor = '0' } = ref;
  if (resource === '') return [required(`${path}.resource`)];
  const isKnown = RESOURCES.includes(resource) || HUGE_PAGES.test(resource);
  if (!isKnown) return oneOf(`${path}.resource`, resource, RESOURCES);
  const divisors = resource.endsWith('.cpu') ? CPU_DIVISORS : BYTE_DIVISORS;
  return divisor === '0' ? [] : oneOf(`${path}.divisor`, divisor, divisors);
}
