// Lists the work in progress in a zone: maintenances, the upgrade, and moves of volumes and of primary zones.

import type { StoreView } from '../../../consensus/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { charterOf } from '../../objects/federation/charter.ts';
import { primaryOf } from '../../objects/federation/primary-record.ts';
import {
  maintenanceTitle,
  openMaintenances,
} from '../../objects/maintenance/maintenance-record.ts';
import { hasEnded, moveRecords } from '../../objects/storage/volume-moves.ts';
import { planRecord, progressRecord } from '../../objects/upgrade/maintenance.ts';
import { apiVersion, reply } from '../extra-replies.ts';

/** An object of kind Operation in skein.dev/v1. */
export interface OperationObject {
  readonly metadata: { readonly name: string };
  readonly status: {
    readonly title: string;
    readonly phase: string;
    /** The user who has started it. Absent if the cluster has, or if that is not recorded. */
    readonly by?: string | undefined;
    readonly waitingFor?: string | undefined;
  };
}

const operation = (name: string, status: OperationObject['status']): OperationObject => {
  const object = { kind: 'Operation', apiVersion, metadata: { name } };
  return { ...object, status };
};

function upgrades(records: StoreView): readonly OperationObject[] {
  const plan = planRecord.read(records);
  const stored = progressRecord.read(records);
  const progress = stored?.id === plan?.id ? stored : undefined;
  const isOver =
    progress?.stopped !== undefined ||
    (progress?.isComplete === true && progress.batch.length === 0);
  if (plan === undefined || isOver) return [];
  const phase = (progress?.batch.length ?? 0) > 0 ? 'installing' : 'queued';
  return [
    operation(`upgrade-${plan.id}`, { title: `upgrade to ${plan.version}`, phase, by: plan.by }),
  ];
}

export const listOperations = (records: StoreView): readonly OperationObject[] => [
  ...openMaintenances(records).map(({ id, spec, phase, user, waitingFor }) =>
    operation(`maintenance-${id}`, {
      title: maintenanceTitle(spec),
      phase,
      by: user.name,
      waitingFor,
    }),
  ),
  ...upgrades(records),
  ...[...moveRecords.list(records)]
    .filter(([, move]) => !hasEnded(move))
    .map(([claim, { id, node, phase, by, problem }]) =>
      operation(`volume-move-${id}`, {
        title: `move of claim ${claim} to ${node}`,
        phase,
        by,
        waitingFor: problem?.why,
      }),
    ),
  ...Object.keys(charterOf(records)?.namespaces ?? {}).flatMap((namespace) => {
    const { move } = primaryOf(records, namespace) ?? {};
    return move === undefined
      ? []
      : operation(`move-${namespace}`, {
          title: `move of namespace ${namespace} to zone ${move.to}`,
          phase: 'moving',
        });
  }),
];

export const operations = (records: StoreView): ExtraResource => ({
  plural: 'operations',
  singular: 'operation',
  kind: 'Operation',
  description:
    'The work that the zone is carrying out, and who has started it: drains, reboots, removals, the upgrade, and moves.',
  verbs: ['list'],
  handler: () =>
    reply({ kind: 'OperationList', apiVersion, metadata: {}, items: listOperations(records) }),
});
