// Why a maintenance is refused before it has changed anything. Pure.

import { isNodeReady } from '../../kinds/core/node-status.ts';
import { drainRefusal } from './drain-plan.ts';
import { nodeNamed, type MaintenanceFacts } from './maintenance-facts.ts';
import type { Maintenance, StrandedClaim } from './maintenance-record.ts';

/** One indented line for each claim. */
export const strandedText = (claims: readonly StrandedClaim[]): string =>
  claims
    .map(
      ({ namespace, name, pods }) =>
        `  ${namespace}/${name}${pods.length === 0 ? '' : `, used by ${pods.join(', ')}`}\n`,
    )
    .join('');

export function dataRefusal(
  { spec }: Maintenance,
  stranded: readonly StrandedClaim[],
): string | undefined {
  const [first] = stranded;
  if (spec.type !== 'leave' || spec.leavesData === true || first === undefined) return undefined;
  const claims = strandedText(stranded.filter(({ node }) => node === first.node));
  const remedy =
    spec.movesVolumes === true
      ? `They cannot be moved. To go without them, run: skein leave --peer ${first.node} --leave-data`
      : 'Add --move-volumes to take them to other machines, or --leave-data to go without them.';
  return `These claims have their data on ${first.node} only, and it stays behind when the peer leaves:\n${claims}${remedy}`;
}

function rebootRefusal({ spec }: Maintenance, { reboots }: MaintenanceFacts): string | undefined {
  const lines = spec.machines.flatMap((name) => {
    const status = reboots?.get(name) ?? { obstacle: 'it is no member' };
    return status.obstacle === undefined
      ? []
      : `${name} cannot be rebooted, because ${status.obstacle}.`;
  });
  if (lines.length === 0) return undefined;
  const advice = lines.length < spec.machines.length ? ['Name the machines that can.'] : [];
  return ['Nothing was rebooted.', ...lines, ...advice].join('\n');
}

export const otherNodes = (
  { spec }: Maintenance,
  { nodes }: MaintenanceFacts,
): MaintenanceFacts['nodes'] =>
  nodes.filter((node) => !spec.machines.includes(node.metadata.name) && isNodeReady(node));

export function requestRefusal(
  maintenance: Maintenance,
  facts: MaintenanceFacts,
): string | undefined {
  const { spec } = maintenance;
  if (spec.type === 'reboot')
    return rebootRefusal(maintenance, facts) ?? drainRefusal(spec, spec.machines, facts);
  const unknown = spec.machines.find((name) => nodeNamed(facts, name) === undefined);
  if (spec.type === 'drain' && unknown !== undefined) return `nodes "${unknown}" not found`;
  const others = otherNodes(maintenance, facts).map(({ metadata }) => metadata.name);
  if (
    spec.type === 'leave' &&
    others.length > 0 &&
    others.every((name) => facts.departing?.includes(name))
  )
    return `No machine would be left: ${others.join(', ')} is being removed too. Nothing was changed.`;
  const stranded = spec.movesVolumes === true ? [] : (facts.volumes?.stranded ?? []);
  return drainRefusal(spec, spec.machines, facts) ?? dataRefusal(maintenance, stranded);
}
