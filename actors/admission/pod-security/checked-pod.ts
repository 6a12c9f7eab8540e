// A pod as the rules of the Pod Security Standards see it, and helpers for their messages.

import type { Container, PodSpec } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectMeta } from 'kubernetes-types/meta/v1.d.ts';

interface Profile {
  readonly type?: string;
}

/** The fields that a pod and its containers may both set. */
export interface SecuritySettings {
  readonly allowPrivilegeEscalation?: boolean;
  readonly appArmorProfile?: Profile;
  readonly capabilities?: { readonly add?: readonly string[]; readonly drop?: readonly string[] };
  readonly privileged?: boolean;
  readonly procMount?: string;
  readonly runAsNonRoot?: boolean;
  readonly runAsUser?: number;
  readonly seLinuxOptions?: {
    readonly type?: string;
    readonly user?: string;
    readonly role?: string;
  };
  readonly seccompProfile?: Profile;
  readonly sysctls?: readonly { readonly name: string }[];
  readonly windowsOptions?: { readonly hostProcess?: boolean };
}

export interface CheckedContainer {
  readonly name: string;
  readonly settings: SecuritySettings;
  readonly container: Container;
}

export interface CheckedPod {
  readonly spec: PodSpec;
  readonly annotations: Readonly<Record<string, string>>;
  readonly settings: SecuritySettings;
  readonly containers: readonly CheckedContainer[];
  readonly isWindows: boolean;
  /** The pod has its own user namespace, so root in the pod is unprivileged outside. */
  readonly hasOwnUsers: boolean;
}

export function checkedPod(metadata: ObjectMeta | undefined, spec: PodSpec): CheckedPod {
  const { initContainers = [], containers, ephemeralContainers = [] } = spec;
  const { os, hostUsers } = spec as { os?: { name?: string }; hostUsers?: boolean };
  const all = [...initContainers, ...containers, ...(ephemeralContainers as Container[])];
  return {
    spec,
    annotations: metadata?.annotations ?? {},
    settings: spec.securityContext ?? {},
    containers: all.map((container) => ({
      name: container.name,
      settings: (container.securityContext ?? {}) as SecuritySettings,
      container,
    })),
    isWindows: os?.name === 'windows',
    hasOwnUsers: hostUsers === false,
  };
}

/** A rule that a pod violates, and where. */
export interface Violation {
  readonly reason: string;
  readonly detail: string;
}

export type Rule = (pod: CheckedPod) => Violation | undefined;

export const quoted = (names: readonly string[]): string =>
  names.map((name) => `"${name}"`).join(', ');

/** Sorted alphabetically, without duplicates. */
export const distinct = (names: readonly string[]): readonly string[] =>
  [...new Set(names)].toSorted((one, other) => (one < other ? -1 : 1));

/** `container "a"` or `containers "a", "b"`. */
export const counted = (what: string, names: readonly string[]): string =>
  `${what}${names.length === 1 ? '' : 's'} ${quoted(names)}`;

export const namesWhere = (
  { containers }: CheckedPod,
  isViolation: (settings: SecuritySettings, container: CheckedContainer) => boolean,
): readonly string[] =>
  containers.filter((one) => isViolation(one.settings, one)).map(({ name }) => name);

/** Names the parts that set a forbidden value: the pod, its containers, or both; '' if no part sets the value. */
export function settersOf(
  pod: CheckedPod,
  isViolation: (settings: SecuritySettings) => boolean,
): string {
  const containers = namesWhere(pod, isViolation);
  return [
    ...(isViolation(pod.settings) ? ['pod'] : []),
    ...(containers.length === 0 ? [] : [counted('container', containers)]),
  ].join(' and ');
}

/** The forbidden values that a pod and its containers set. */
export const valuesOf = (
  { settings, containers }: CheckedPod,
  violations: (settings: SecuritySettings) => readonly string[],
): readonly string[] =>
  distinct([settings, ...containers.map((one) => one.settings)].flatMap(violations));
