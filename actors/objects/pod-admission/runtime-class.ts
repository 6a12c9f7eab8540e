// Applies a pod's RuntimeClass: its overhead and its scheduling constraints.

import { hasRuntimeClass } from '../containers/runtime-handler.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { Admission } from './pod-admission.ts';

export const withRuntimeClass: Admission = (pod, { view }) => {
  const { spec } = pod;
  const name = spec?.runtimeClassName ?? '';
  if (spec === undefined || name === '') {
    return spec?.overhead === undefined
      ? pod
      : 'pod rejected: Pod Overhead set without corresponding RuntimeClass defined Overhead';
  }
  const found = view.get('RuntimeClass', '', name);
  if (!hasRuntimeClass(pod, view)) return `pod rejected: RuntimeClass "${name}" not found`;
  const overhead = found?.overhead?.podFixed;
  if (spec.overhead !== undefined && !sameValue(spec.overhead, overhead)) {
    return "pod rejected: Pod's Overhead doesn't match RuntimeClass's defined Overhead";
  }
  const { nodeSelector = {}, tolerations = [] } = found?.scheduling ?? {};
  const own = spec.nodeSelector ?? {};
  if (Object.entries(nodeSelector).some(([key, value]) => (own[key] ?? value) !== value)) {
    return `pod rejected: conflict: runtimeClass.scheduling.nodeSelector = ${JSON.stringify(nodeSelector)}; pod.spec.nodeSelector = ${JSON.stringify(own)}`;
  }
  const missing = tolerations.filter(
    (one) => !(spec.tolerations ?? []).some((other) => sameValue(one, other)),
  );
  return {
    ...pod,
    spec: {
      ...spec,
      ...(overhead === undefined ? {} : { overhead }),
      ...(Object.keys(nodeSelector).length === 0
        ? {}
        : { nodeSelector: { ...own, ...nodeSelector } }),
      ...(missing.length === 0 ? {} : { tolerations: [...(spec.tolerations ?? []), ...missing] }),
    },
  };
};
