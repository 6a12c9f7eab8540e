// The subresource pods/resize: changes the CPU and memory of a running pod's containers, and nothing else.

import type { Container, Pod } from 'kubernetes-types/core/v1.d.ts';
import { forbidden, invalid, type FieldError } from '../rules/field-errors.ts';
import { sameValue } from '../rules/field-rules.ts';
import type { PartStrategy } from '../kind-definition.ts';
import { isMirror } from './mirror-pod.ts';
import { qosClassOf } from './pod-status.ts';

const RESIZABLE: ReadonlySet<string> = new Set(['cpu', 'memory']);

type Resources = NonNullable<Container['resources']>;

/** The old containers with the new resources. Their names and order are checked by the rules for updates. */
const resized = (
  old: readonly Container[] | undefined,
  given: readonly Container[] | undefined,
): Container[] | undefined => {
  const byName = new Map(given?.toReversed().map((container) => [container.name, container]));
  return old?.map((container) => {
    const same = byName.get(container.name);
    if (same === undefined) return container;
    const { resources, resizePolicy } = same as Container & { readonly resizePolicy?: unknown };
    return {
      ...container,
      ...(resources === undefined ? {} : { resources }),
      ...(resizePolicy === undefined ? {} : { resizePolicy }),
    };
  });
};

/** The old pod with the new resources. */
export const resizePart: PartStrategy<'Pod'> = {
  take: (given, old) => {
    const containers = resized(old.spec?.containers, given.spec?.containers) ?? [];
    const initContainers = resized(old.spec?.initContainers, given.spec?.initContainers);
    return {
      ...old,
      spec: {
        ...old.spec,
        containers,
        ...(initContainers === undefined ? {} : { initContainers }),
      },
    };
  },
  validate: validateResize,
};

function validateResize(next: Readonly<Pod>, old: Readonly<Pod>): readonly FieldError[] {
  if (sameValue(next.spec, old.spec)) return [];
  if (isMirror(old)) return [forbidden('', 'static pods cannot be resized')];
  const errors: FieldError[] = [...removals(next, old)];
  const now = qosClassOf(next);
  const was = qosClassOf(old);
  if (now !== was) {
    const detail = 'Pod QOS Class may not change as a result of resizing';
    errors.push(invalid('spec', now, detail));
  }
  const fixed = (pod: Readonly<Pod>): unknown =>
    [...(pod.spec?.containers ?? []), ...(pod.spec?.initContainers ?? [])].map(({ resources }) =>
      withoutResizable(resources),
    );
  if (!sameValue(fixed(next), fixed(old))) {
    errors.push(forbidden('spec', 'only cpu and memory resources are mutable'));
  }
  return errors;
}

/** A resize may change the amount of a request or limit, but must not remove it. */
function removals(next: Readonly<Pod>, old: Readonly<Pod>): readonly FieldError[] {
  return (['initContainers', 'containers'] as const).flatMap((list) =>
    (old.spec?.[list] ?? []).flatMap(({ resources: had }, i) =>
      (['requests', 'limits'] as const).flatMap((part) => {
        const has = next.spec?.[list]?.[i]?.resources?.[part] ?? {};
        const isRemoved = Object.keys(had?.[part] ?? {}).some((name) => has[name] === undefined);
        const path = `spec.${list}[${i}].resources.${part}`;
        return isRemoved ? [forbidden(path, `resource ${part} cannot be removed`)] : [];
      }),
    ),
  );
}

function withoutResizable(resources: Resources | undefined): unknown {
  const others = (amounts: Readonly<Record<string, string>> | undefined): unknown =>
    Object.fromEntries(Object.entries(amounts ?? {}).filter(([name]) => !RESIZABLE.has(name)));
  return { ...resources, limits: others(resources?.limits), requests: others(resources?.requests) };
}
