// The survival goal of a namespace: the loss that its workloads must survive, and the class that its claims need. Pure.

import type { PersistentVolumeClaim } from 'kubernetes-types/core/v1.d.ts';
import type { ObjectView } from '../objects.ts';
import { GEO_CLASS } from './geo-volumes.ts';
import { REPLICATED_CLASS, replicatedRefusal } from './replicated-volumes.ts';
import { dataSourceOf, storageClassOf } from './volume-claims.ts';
import { isEphemeral } from '../federation/volume-reports.ts';

/** The annotation of a Namespace that stores its goal. */
export const SURVIVE = 'skein.dev/survive';
export const GOALS = ['machine', 'zone'] as const;
export type SurvivalGoal = (typeof GOALS)[number];

export const GOAL_CLASSES: Readonly<Record<SurvivalGoal, string>> = {
  machine: REPLICATED_CLASS,
  zone: GEO_CLASS,
};

const OLD_CLASS_ANNOTATION = 'volume.beta.kubernetes.io/storage-class';

type View = Pick<ObjectView, 'get'>;
type Claim = Readonly<PersistentVolumeClaim>;

export function goalOf(view: View, namespace: string): SurvivalGoal | undefined {
  const value = view.get('Namespace', '', namespace)?.metadata.annotations?.[SURVIVE];
  return GOALS.find((goal) => goal === value);
}

export const protectCommand = (namespace: string, goal: SurvivalGoal): string =>
  `skein protect ${namespace} --survive ${goal}`;

/** Whether a claim leaves its class open. An empty name is a choice: no class. */
export const wantsDefaultClass = ({ metadata, spec }: Claim): boolean =>
  spec?.storageClassName === undefined &&
  metadata?.annotations?.[OLD_CLASS_ANNOTATION] === undefined;

/** Why the goal's class cannot serve the claim; undefined if it can. */
function goalClassRefusal(goal: SurvivalGoal, claim: Claim): string | undefined {
  if (goal === 'machine')
    return replicatedRefusal({
      ...claim,
      spec: { ...claim.spec, storageClassName: REPLICATED_CLASS },
    });
  const shared = claim.spec?.accessModes?.find((mode) => mode.endsWith('Many'));
  if (shared !== undefined)
    return `class "${GEO_CLASS}" serves one machine at a time, not ${shared}`;
  const source = claim.spec?.volumeMode === 'Block' ? 'a block device' : dataSourceOf(claim);
  return source && `class "${GEO_CLASS}" provides only empty file systems, not ${source}`;
}

/** Why a claim that has its data already cannot move to the goal's class; undefined if it can. */
export function conversionRefusal(goal: SurvivalGoal, claim: Claim): string | undefined {
  const { dataSource: _source, dataSourceRef: _reference, ...spec } = claim.spec ?? {};
  return goalClassRefusal(goal, { ...claim, spec });
}

/** What protects the data of a claim that has no copy. */
export function claimRemedy(claim: Claim, goal: SurvivalGoal): string {
  const refusal = conversionRefusal(goal, claim);
  return refusal === undefined
    ? protectCommand(claim.metadata?.namespace ?? '', goal)
    : `keep backups with skein backup schedule, because it cannot be converted: ${refusal}`;
}

/** The class that a claim without one gets for the goal of its namespace. The data of an ephemeral claim needs none. */
export function goalClassOf(view: View, claim: Claim): string | undefined {
  const goal = goalOf(view, claim.metadata?.namespace ?? '');
  const isOpen =
    wantsDefaultClass(claim) && (claim.spec?.volumeName ?? '') === '' && !isEphemeral(claim);
  return goal !== undefined && isOpen && goalClassRefusal(goal, claim) === undefined
    ? GOAL_CLASSES[goal]
    : undefined;
}

/** The claim's class, or the one that it is about to get for the goal. */
export const expectedClassOf = (view: View, claim: Claim): string =>
  goalClassOf(view, claim) ?? storageClassOf(claim);
