// The requests that change an image, a variable, or a key of a ConfigMap or Secret, and the checks of their input.

import type { Container } from 'kubernetes-types/core/v1.d.ts';
import type { RemedyRequest } from '../../../actors/objects/health/finding.ts';
import { mergePatch } from '../requests.ts';
import { apiPath } from '../route.ts';
import type { Workload } from '../workloads.ts';
import { environmentOf, mountsOf, templateOf, type Source } from './configuration.ts';

/** A strategic merge patch names the container, so it also fits a template that has changed meanwhile. */
export function containerPatch(
  workload: Workload,
  { name }: Container,
  label: string,
  change: object,
): RemedyRequest {
  const isInit =
    templateOf(workload).spec?.initContainers?.some((one) => one.name === name) === true;
  const spec = { [isInit ? 'initContainers' : 'containers']: [{ name, ...change }] };
  return {
    label,
    method: 'PATCH',
    path: apiPath(workload.kind, workload.namespace, workload.name)!,
    contentType: 'application/strategic-merge-patch+json',
    body: { spec: { template: { spec } } },
  };
}

/** `Never` is for an image that was built or loaded, and would keep another image from being pulled. */
export const imageRequest = (
  workload: Workload,
  container: Container,
  image: string,
): RemedyRequest =>
  containerPatch(workload, container, 'Changing the image', {
    image: image.trim(),
    ...(container.imagePullPolicy === 'Never' && { imagePullPolicy: 'IfNotPresent' }),
  });

/** Without a value, the variable is removed. */
export const variableRequest = (
  workload: Workload,
  container: Container,
  name: string,
  value: string | undefined,
): RemedyRequest =>
  containerPatch(workload, container, `Changing ${name}`, {
    env: [value === undefined ? { name, $patch: 'delete' } : { name, value, valueFrom: null }],
  });

export const base64 = (text: string): string =>
  btoa(Array.from(new TextEncoder().encode(text), (byte) => String.fromCharCode(byte)).join(''));

/** A password of one line must not get the line break that Enter adds in a form. */
const withoutLineBreak = (text: string): string => /^([^\n]*)\n+$/.exec(text)?.[1] ?? text;

/** Without a value, the key is removed. */
export function keyRequest(
  namespace: string,
  { kind, name }: Source,
  key: string,
  value: string | undefined,
): RemedyRequest {
  const stored =
    value === undefined ? null : kind === 'Secret' ? base64(withoutLineBreak(value)) : value;
  return mergePatch(`Changing ${key}`, apiPath(kind, namespace, name)!, {
    data: { [key]: stored },
  });
}

/** The workloads whose variables or volumes come from this ConfigMap or Secret. */
export const usersOf = (
  { kind, name }: Source,
  workloads: readonly Workload[],
): readonly Workload[] =>
  workloads.filter((workload) => {
    const { containers = [], initContainers = [] } = templateOf(workload).spec ?? {};
    return [...containers, ...initContainers]
      .flatMap((container) => [...environmentOf(container), ...mountsOf(workload, container)])
      .some(({ sources = [] }) => sources.some((one) => one.kind === kind && one.name === name));
  });
