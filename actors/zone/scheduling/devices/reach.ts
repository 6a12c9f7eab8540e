// On which nodes several devices can be used together. Pure.

import type { NodeSelector, NodeSelectorRequirement } from 'kubernetes-types/core/v1.d.ts';
import { sameValue } from '../../../kinds/rules/field-rules.ts';
import type { DeviceReach } from '../../../kinds/resource/device-kinds.ts';

const onlyNode = (name: string): NodeSelector => ({
  nodeSelectorTerms: [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [name] }] }],
});

const different = (all: readonly NodeSelectorRequirement[]): NodeSelectorRequirement[] =>
  all.filter((one, i) => all.findIndex((other) => sameValue(one, other)) === i);

/** The node selector for the nodes that can use all of these devices; undefined if every node can. */
export function reachOfAll(reaches: readonly DeviceReach[]): NodeSelector | undefined {
  const named = reaches.find(({ nodeName }) => nodeName !== undefined)?.nodeName;
  if (named !== undefined) return onlyNode(named);
  // A ResourceSlice's node selector may have only one term.
  const terms = reaches.flatMap(({ nodeSelector }) => nodeSelector?.nodeSelectorTerms[0] ?? []);
  const matchExpressions = different(terms.flatMap((term) => term.matchExpressions ?? []));
  const matchFields = different(terms.flatMap((term) => term.matchFields ?? []));
  if (matchExpressions.length + matchFields.length === 0) return undefined;
  const term = {
    ...(matchExpressions.length > 0 && { matchExpressions }),
    ...(matchFields.length > 0 && { matchFields }),
  };
  return { nodeSelectorTerms: [term] };
}
