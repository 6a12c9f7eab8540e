// RuntimeClass: names the container runtime that pods may choose.

import type { RuntimeClass } from 'kubernetes-types/node/v1.d.ts';
import type { FieldError } from '../rules/field-errors.ts';
import { requiredName, unchanged, validateLabels } from '../rules/field-rules.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { labelProblems, subdomainProblems } from '../../values/name-rules.ts';
import { ageColumn, column, nameColumn } from '../columns.ts';
import { validateToleration } from '../pod/pod-spec-validation.ts';
import { validateAmounts } from '../pod/resource-validation.ts';

export const runtimeClassKind: KindDefinition<'RuntimeClass'> = {
  names: {
    kind: 'RuntimeClass',
    group: 'node.k8s.io',
    version: 'v1',
    plural: 'runtimeclasses',
    singular: 'runtimeclass',
    shortNames: [],
    categories: [],
    namespaced: false,
  },
  schema: 'node.v1.RuntimeClass',
  subresources: [],
  columns: [
    nameColumn(),
    column('Handler', 'The handler that runs the containers.', ({ handler }) => handler ?? ''),
    ageColumn(),
  ],
  selectableFields: {},
  strategy: {
    nameProblems: subdomainProblems,
    setDefaults: () => undefined,
    validate: validateRuntimeClass,
    validateUpdate: (next, old) => unchanged('handler', next.handler, old.handler),
    hasStatus: false,
    countsGenerations: false,
    needsRevision: true,
  },
};

function validateRuntimeClass({
  handler,
  overhead,
  scheduling,
}: Readonly<RuntimeClass>): readonly FieldError[] {
  const { nodeSelector, tolerations = [] } = scheduling ?? {};
  return [
    ...requiredName('handler', handler, labelProblems),
    ...validateAmounts('overhead.podFixed', overhead?.podFixed),
    ...validateLabels('scheduling.nodeSelector', nodeSelector),
    ...tolerations.flatMap((one, i) => validateToleration(one, `scheduling.tolerations[${i}]`)),
  ];
}
