// The cordons and taints that a maintenance puts on its nodes, and takes back. Pure.
//
// The cordon of a drain is the user's, and stays. Any other has an annotation with the id of its maintenance.

import type { Stored } from '../../kinds/kinds.ts';
import type { ClusterFacts } from './maintenance-facts.ts';
import type { Maintenance } from './maintenance-record.ts';

type Node = Stored<'Node'>;

export const CORDON_OWNER = 'skein.dev/cordoned-for';
/** Replacements prefer machines that have rebooted, so that they need not move again. */
const PENDING_TAINT = 'skein.dev/reboot-pending';

export const cordonOwnerOf = ({ metadata }: Node): string | undefined =>
  metadata.annotations?.[CORDON_OWNER];

export const isCordoned = (node: Node | undefined): boolean => node?.spec?.unschedulable === true;

/** Whether a user has cordoned the node, and not a maintenance. */
export const isCordonedByUser = (node: Node): boolean =>
  isCordoned(node) && cordonOwnerOf(node) === undefined;

function withCordon(node: Node, isOn: boolean, owner: string | undefined): Node {
  if (isCordoned(node) === isOn && cordonOwnerOf(node) === owner) return node;
  const { [CORDON_OWNER]: _owner, ...others } = node.metadata.annotations ?? {};
  const { unschedulable: _before, ...spec } = node.spec ?? {};
  const annotations = owner === undefined ? others : { ...others, [CORDON_OWNER]: owner };
  return {
    ...node,
    metadata: { ...node.metadata, annotations },
    spec: isOn ? { ...spec, unschedulable: true } : spec,
  };
}

function withPendingTaint(node: Node, isOn: boolean): Node {
  const { taints = [], ...spec } = node.spec ?? {};
  const others = taints.filter(({ key }) => key !== PENDING_TAINT);
  if (others.length < taints.length === isOn) return node;
  const next = isOn ? [...others, { key: PENDING_TAINT, effect: 'PreferNoSchedule' }] : others;
  return { ...node, spec: next.length === 0 ? spec : { ...spec, taints: next } };
}

/** `index` is the node's place among the machines. */
function markedNode(maintenance: Maintenance, node: Node, index: number, isAlone: boolean): Node {
  const { id, spec, phase, finished } = maintenance;
  const isOver = phase === 'finishing';
  const released = cordonOwnerOf(node) === id ? withCordon(node, false, undefined) : node;
  const held = isCordonedByUser(node) ? node : withCordon(node, true, id);
  if (spec.type === 'drain')
    return phase === 'cordoning' ? withCordon(node, true, undefined) : node;
  if (spec.type === 'leave') return phase === 'cordoning' ? held : isOver ? released : node;
  const isTurn = index === finished && !isOver && phase !== 'recovering' && phase !== 'queued';
  const cordoned = isTurn && phase === 'cordoning' && !isAlone ? held : isTurn ? node : released;
  const isPending = !isOver && (index > finished || (index === finished && phase === 'queued'));
  return withPendingTaint(cordoned, isPending);
}

/** The nodes that must change in this phase, in their next state. */
export function changedNodes(maintenance: Maintenance, { nodes }: ClusterFacts): readonly Node[] {
  // Before its first turn, the marks are another maintenance's.
  if (maintenance.alreadyCordoned === undefined) return [];
  const places = new Map(maintenance.spec.machines.map((name, index) => [name, index]));
  return nodes.flatMap((node) => {
    const index = places.get(node.metadata.name);
    const next =
      index === undefined ? node : markedNode(maintenance, node, index, nodes.length === 1);
    return next === node ? [] : [next];
  });
}
